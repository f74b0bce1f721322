import GridDeterminism
import GridIdentity
import GridPlacement
import GridReplication
import GridStore
import GridVersioning
import Testing

@testable import GridNode

@Suite("Background work")
struct UpkeepTests {
    private let cluster = PlaneCluster(3)

    /// Gives member 0 so many keys of one slot that others own.
    private func plantStrays(_ count: Int) -> KeySlot {
        let tag = cluster.key(ownedBy: [1, 2])
        for number in 0..<count { cluster.plant("v", bytes("{") + tag + bytes("}\(number)"), at: 0) }
        return KeySlot(of: tag.span)
    }

    @Test("No data plane looks at a slot in order to compare it")
    func comparisons() throws {
        let key = cluster.key(ownedBy: [0, 1])
        cluster.plant("v", key, at: 1, age: .seconds(60))
        cluster.holdsUpkeep = true

        let outbox = try #require(cluster.replicas[0].ownership.outboxes[1])
        _ = outbox.requestCheck()
        cluster.wire.run(0) { $0.outboxWoke(outbox, at: $1, into: &$2) }
        var scansOnPlanes = 0
        for _ in 0..<20 {
            for (number, replica) in cluster.replicas.enumerated() where cluster.held(key, at: 0) == nil {
                let before = ScanEffort(of: replica.store).entryCount
                cluster.wire.advance(by: .milliseconds(1))
                if cluster.held(key, at: 0) == nil {
                    scansOnPlanes += ScanEffort(of: replica.store).entryCount - before
                }
                cluster.runUpkeep(at: number)
            }
        }

        #expect(scansOnPlanes == 0)
        #expect(cluster.held(key, at: 0) != nil)
    }

    @Test("A cleanup removes a large slot in steps")
    func steps() {
        let (slot, replica) = (plantStrays(2_000), cluster.replicas[0])
        replica.slots.noteStray(in: slot)
        replica.upkeep.beginCleanup(of: SlotSet([slot]))
        var counts = [replica.store.liveEntryCount]

        while replica.upkeep.step(at: replica) != nil { counts.append(replica.store.liveEntryCount) }

        #expect(zip(counts, counts.dropFirst()).allSatisfy { $0 - $1 < 600 })
        #expect(counts.last == 0)
        #expect(replica.slots.state(of: slot) == .absent)
    }

    @Test(
        "It ends in the middle of a slot when it is stopped, or when a member relies on the slot",
        arguments: [true, false])
    func interrupted(isStopped: Bool) {
        let (slot, replica) = (plantStrays(2_000), cluster.replicas[0])
        replica.slots.noteStray(in: slot)
        replica.upkeep.beginCleanup(of: SlotSet([slot]))
        _ = replica.upkeep.step(at: replica)
        let count = replica.store.liveEntryCount

        if isStopped { replica.upkeep.stopCleanup() } else { replica.slots.noteReliance(on: slot) }
        while replica.upkeep.step(at: replica) != nil {}

        #expect(count > 1_000 && replica.store.liveEntryCount == count)
        #expect(replica.slots.state(of: slot) == .draining)
    }
}

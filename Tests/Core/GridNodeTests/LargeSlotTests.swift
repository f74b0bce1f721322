import GridDeterminism
import GridIdentity
import GridLink
import GridReplication
import GridStore
import GridVersioning
import GridWire
import Testing

@testable import GridNode

@Suite("Anti-entropy of slots that coded symbols cannot compare")
struct LargeSlotTests {
    private let slot = KeySlot(of: bytes("{t}").span)

    /// Member 0 takes a slot of more than ten entries for too large.
    private func makeCluster() -> PlaneCluster {
        PlaneCluster(2) { $0.maximumVersionCount = 10 }
    }

    private func keys(_ name: String, _ count: Int = 20) -> [[UInt8]] {
        (0..<count).map { bytes("{t}\(name):\($0)") }
    }

    private func plant(
        _ value: String, _ keys: [[UInt8]], at members: Int..., age: Int, in cluster: PlaneCluster
    ) {
        for member in members {
            for key in keys { cluster.plant(value, key, at: member, age: .seconds(age)) }
        }
    }

    private func evict(_ keys: [[UInt8]], at member: Int, in cluster: PlaneCluster) {
        let store = cluster.replicas[member].store
        _ = store.prepareDigests(at: cluster.wire.moment(of: member).wall)
        for key in keys {
            if let held = store.metadata(forKey: key.span, in: slot) {
                store.evict(key.span, upTo: held.version)
            }
        }
    }

    private func values(_ keys: [[UInt8]], at member: Int, in cluster: PlaneCluster) -> Set<String?> {
        Set(keys.map { cluster.held($0, at: member) })
    }

    @discardableResult
    private func compare(for reason: RepairReason, in cluster: PlaneCluster) throws -> Outbox {
        let outbox = try #require(cluster.replicas[0].ownership.outboxes[1])
        _ = outbox.enqueue(SlotSet([slot]), for: reason)
        cluster.wire.run(0) { $0.outboxWoke(outbox, at: $1, into: &$2) }
        cluster.wire.advance(by: .seconds(1))
        return outbox
    }

    private func messageCount(of cluster: PlaneCluster, during body: () -> Void) -> UInt64 {
        let before = cluster.wire.stations[0].machine.statistics.sentMessageCount
        body()
        return cluster.wire.stations[0].machine.statistics.sentMessageCount - before
    }

    @Test(
        "Both owners get the newer versions and deletes of all pages, and neither gets back what it has evicted"
    )
    func convergence() throws {
        let cluster = makeCluster()
        let (sent, requested, deleted) = (keys("sent", 1_300), keys("requested", 1_300), keys("deleted"))
        let cold = [keys("cold here"), keys("cold there")]
        plant("cold", cold[0] + cold[1], at: 0, 1, age: 90, in: cluster)
        plant("old", sent + requested + deleted, at: 0, 1, age: 60, in: cluster)
        plant("new", sent + keys("mine"), at: 0, age: 30, in: cluster)
        plant("new", requested + keys("theirs"), at: 1, age: 30, in: cluster)
        for (index, key) in deleted.enumerated() {
            _ = try cluster.replicas[index % 2].decide(
                EntryUpdate(key: key, value: .delete), at: cluster.wire.moment(of: 0).wall)
        }
        for member in 0...1 { evict(cold[member], at: member, in: cluster) }

        let outbox = try compare(for: .doubt, in: cluster)

        for member in 0...1 {
            #expect(
                values(sent + requested + keys("mine") + keys("theirs"), at: member, in: cluster) == ["new"])
            #expect(values(deleted + cold[member], at: member, in: cluster) == [nil])
            #expect(values(cold[1 - member], at: member, in: cluster) == ["cold"])
            #expect(cluster.replicas[member].statistics.supersededEntryCount == 0)
        }
        #expect(outbox.statistics.isEmpty && outbox.missed.slots.isEmpty)
        #expect(cluster.leftovers == [0, 0])
    }

    @Test("A veto removes the values that an evicted change may have replaced, and no others")
    func veto() throws {
        let cluster = makeCluster()
        plant("same", keys("common"), at: 0, 1, age: 70, in: cluster)
        plant("old", keys("replaced"), at: 1, age: 60, in: cluster)
        plant("new", keys("replaced"), at: 0, age: 30, in: cluster)
        plant("later", keys("later"), at: 1, age: 10, in: cluster)
        evict(keys("replaced"), at: 0, in: cluster)
        let outbox = try #require(cluster.replicas[0].ownership.outboxes[1])
        outbox.noteMissed(SlotSet([slot]), since: .zero)

        try compare(for: .repair, in: cluster)
        for _ in 0..<2 { cluster.check(from: 0, to: 1) }

        #expect(values(keys("replaced"), at: 1, in: cluster) == [nil])
        #expect(values(keys("common") + keys("later"), at: 1, in: cluster) == ["same", "later"])
        #expect(outbox.missed.slots.isEmpty)
    }

    @Test("A handoff syncs the new owner, and sends only what it lacks")
    func handoff() throws {
        let cluster = makeCluster()
        plant("v", keys("common"), at: 0, 1, age: 60, in: cluster)
        plant("v", keys("lacking"), at: 0, age: 60, in: cluster)
        cluster.replicas[1].slots.unsettle(SlotSet([slot]))

        try compare(for: .handoff, in: cluster)

        #expect(values(keys("lacking"), at: 1, in: cluster) == ["v"])
        #expect(cluster.replicas[1].isSynced(slot))
        #expect(cluster.replicas[1].statistics.supersededEntryCount == 0)
    }

    @Test("A handoff is not complete while a page of it has to be sent again")
    func lostPage() throws {
        let cluster = makeCluster()
        plant("v", keys("lacking"), at: 0, age: 60, in: cluster)
        let outbox = Outbox(peer: identity(1).node, address: identity(1).address, number: 0)
        _ = outbox.enqueue(SlotSet([slot]), for: .handoff)
        _ = outbox.beginComparison()
        outbox.finishComparison(
            of: slot, in: ScanRange(from: .start, to: nil), isHandoff: true, lacking: .everything)
        var writer = WireWriter()
        let page = outbox.writeBatch(1, from: cluster.replicas[0].store, byteLimit: 1 << 20, into: &writer) {
            $0
        }

        outbox.retry(1)
        outbox.finishComparison(of: slot, isHandoff: true, lacking: .nothing)

        #expect(page?.finishedSlots == SlotSet())
        #expect(outbox.isEmpty && outbox.beginComparison()?.reason == .handoff)
    }

    @Test(
        "After a comparison that found nothing, the next check passes the slot over unless it is suspected",
        arguments: [false, true])
    func pause(isSuspected: Bool) throws {
        let cluster = makeCluster()
        plant("v", keys("common") + keys("cold"), at: 0, 1, age: 60, in: cluster)
        evict(keys("cold"), at: 0, in: cluster)
        cluster.check(from: 0, to: 1)
        if isSuspected { cluster.replicas[0].ownership.suspect(SlotSet([slot])) }

        let counts = (0..<2).map { _ in messageCount(of: cluster) { cluster.check(from: 0, to: 1) } }

        // A check is one message; a comparison adds one for symbols and one for each owner's page.
        #expect(counts == (isSuspected ? [4, 1] : [1, 4]))
    }
}

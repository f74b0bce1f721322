import GridDeterminism
import GridIdentity
import GridPlacement
import GridReplication
import GridVersioning
import Testing

@testable import GridNode

@Suite("Data planes: confirming slots in the background")
struct SlotConfirmationTests {
    private func unconfirmedSlots(of number: Int, in cluster: PlaneCluster) -> [KeySlot] {
        let replica = cluster.replicas[number]
        return replica.ownership.primarySlots.filter { !replica.primaryState.confirmed.contains($0) }
    }

    private func sentCount(in cluster: PlaneCluster) -> UInt64 {
        cluster.wire.stations.reduce(0) { $0 + $1.machine.statistics.sentMessageCount }
    }

    /// Makes member 0 doubt all its slots, as after a stall.
    private func doubt(in cluster: PlaneCluster) {
        cluster.wire.advance(by: .seconds(2))
        let replica = cluster.replicas[0]
        replica.primaryState.doubt(nil, at: replica.clock.stamp(at: cluster.wire.moment(of: 0).wall))
        cluster.wire.run(0) { $0.reachedDeadline(at: $1, into: &$2) }
    }

    @Test("One claim to each member confirms all slots, also beyond the members that a replica query asks")
    func allSlots() {
        let cluster = PlaneCluster(20)
        doubt(in: cluster)
        let before = sentCount(in: cluster)

        cluster.wire.advance(by: .seconds(60))

        #expect(unconfirmedSlots(of: 0, in: cluster).isEmpty)
        #expect(sentCount(in: cluster) - before == 2 * 19)
        #expect(cluster.wire.stations[0].machine.nextDeadline == nil)
    }

    @Test("After a leave nothing is confirmed until every member has the new placement")
    func placement() {
        let cluster = PlaneCluster(4)
        for number in 0..<2 { cluster.place(number, on: 3) }
        let moved = unconfirmedSlots(of: 0, in: cluster)

        cluster.wire.advance(by: .seconds(5))
        #expect(!moved.isEmpty && unconfirmedSlots(of: 0, in: cluster) == moved)

        cluster.place(2, on: 3)
        for number in 0..<3 { cluster.replicas[number].slots.disposed(of: .all) }
        cluster.wire.advance(by: .seconds(3))
        #expect((0..<3).allSatisfy { unconfirmedSlots(of: $0, in: cluster).isEmpty })
    }

    @Test("A slot stays unconfirmed while a member that does not own it holds entries of it")
    func leftovers() {
        let cluster = PlaneCluster()
        let key = cluster.key(ownedBy: [0, 1])
        let slot = KeySlot(of: key.span)
        cluster.replicas[2].slots.noteStray(in: slot)
        doubt(in: cluster)

        cluster.wire.advance(by: .seconds(3))
        #expect(unconfirmedSlots(of: 0, in: cluster) == [slot])

        cluster.replicas[2].slots.disposed(of: .all)
        cluster.wire.advance(by: .seconds(2))
        #expect(unconfirmedSlots(of: 0, in: cluster).isEmpty)
    }

    @Test("Nothing is confirmed while a member has a write that has not arrived")
    func undelivered() throws {
        let cluster = PlaneCluster()
        let key = cluster.key(ownedBy: [0, 1])
        let outbox = try #require(cluster.replicas[1].ownership.outboxes[0])
        _ = outbox.enqueue(key.span, in: KeySlot(of: key.span))
        doubt(in: cluster)

        cluster.wire.advance(by: .seconds(3))
        #expect(cluster.replicas[0].primaryState.confirmed.count == 0)

        cluster.wire.run(1) { $0.outboxWoke(outbox, at: $1, into: &$2) }
        cluster.wire.advance(by: .seconds(2))
        #expect(unconfirmedSlots(of: 0, in: cluster).isEmpty)
    }

    @Test("Nothing is confirmed while a member is silent")
    func silence() {
        let cluster = PlaneCluster()
        cluster.wire.stations[2].isDeaf = true
        doubt(in: cluster)

        cluster.wire.advance(by: .seconds(20))

        #expect(cluster.replicas[0].primaryState.confirmed.count == 0)
    }
}

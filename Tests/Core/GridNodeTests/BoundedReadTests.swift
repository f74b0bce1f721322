import GridDeterminism
import GridIdentity
import GridLink
import GridReplication
import Testing

@testable import GridNode

@Suite("Data planes: reads with a proven age")
struct BoundedReadTests {
    private func request(_ key: [UInt8], _ staleness: Duration = .seconds(1)) -> CacheRequest {
        .boundedRead(key: key, maximumStaleness: staleness)
    }

    private func value(_ answer: CacheAnswer?) -> [UInt8]? {
        guard case .found(let entry) = answer else { return nil }
        return entry.value
    }

    @Test(
        "An owner that everybody has told everything answers, for itself and for others", arguments: [0, 2])
    func proven(reader: Int) {
        let cluster = PlaneCluster()
        let key = cluster.key(ownedBy: [0, 1])
        _ = cluster.write("value", key, .all, at: 2)
        cluster.wire.advance(by: .seconds(2))

        #expect(value(cluster.ask(request(key), at: reader)) == bytes("value"))
        #expect(cluster.leftovers == [0, 0, 0])
    }

    @Test("A second read within the bound asks nobody")
    func proofIsKept() {
        let cluster = PlaneCluster()
        let key = cluster.key(ownedBy: [0, 1])
        cluster.wire.advance(by: .seconds(2))
        #expect(cluster.ask(request(key), at: 0) == .missing)
        let messageCount = cluster.wire.stations[0].machine.statistics.sentMessageCount

        #expect(cluster.ask(request(key), at: 0) == .missing)

        #expect(cluster.wire.stations[0].machine.statistics.sentMessageCount == messageCount)
    }

    @Test("A member that is silent keeps everybody from knowing, and the error names it")
    func silentMember() {
        let cluster = PlaneCluster()
        let key = cluster.key(ownedBy: [0, 1])
        cluster.wire.advance(by: .seconds(2))
        cluster.wire.stations[2].isDeaf = true

        let operation = cluster.begin(request(key), at: 0)
        cluster.wire.advance(by: .milliseconds(500))

        let expected = OperationFailure.stalenessUnproven(holders: [identity(2).node])
        #expect(cluster.answer(to: operation, at: 0) == .failed(expected))
        #expect(cluster.leftovers[0] == 0)
    }

    @Test("An owner for whom something waits does not answer, and the other one does")
    func laggingOwner() {
        let cluster = PlaneCluster()
        let key = cluster.key(ownedBy: [0, 1])
        cluster.plant("old", key, at: 0, age: .seconds(5))
        cluster.plant("new", key, at: 1)
        cluster.wire.advance(by: .seconds(2))
        // Nobody wakes the flusher, so it waits for ever.
        _ = cluster.replicas[2].ownership.outboxes[0]?.enqueue(key.span, in: KeySlot(of: key.span))

        let operation = cluster.begin(request(key), at: 2)
        cluster.wire.advance(by: .milliseconds(400))

        #expect(value(cluster.answer(to: operation, at: 2)) == bytes("new"))
    }

    @Test("An entry that only a former owner holds reaches the owner before the proof", arguments: [1, 2])
    func leftover(replicaCount: Int) {
        let cluster = PlaneCluster(replicaCount: replicaCount)
        let key = cluster.key(ownedBy: replicaCount == 1 ? [0] : [0, 1])
        cluster.plant("handed over", key, at: 2)
        cluster.replicas[2].slots.noteStray(in: KeySlot(of: key.span))
        for number in 0..<3 { cluster.place(number, on: 3, replicaCount: replicaCount) }
        cluster.wire.advance(by: .seconds(2))

        #expect(value(cluster.wait(for: request(key), at: 0)?.answer) == bytes("handed over"))
    }

    @Test("A member that was given up holds every proof back, at once")
    func givenUp() {
        let cluster = PlaneCluster()
        let key = cluster.key(ownedBy: [0, 1])
        let absent = NodeID(name: "gone", epoch: 1)
        for replica in cluster.replicas { replica.completeness.absentees = [absent] }

        #expect(cluster.ask(request(key), at: 0) == .failed(.stalenessUnproven(holders: [absent])))
        #expect(cluster.ask(request(key), at: 2) == .failed(.stalenessUnproven(holders: [absent])))
        #expect(cluster.leftovers == [0, 0, 0])
    }

    @Test("What was proven of a slot stays true while it is owned, and says nothing of a slot that is gained")
    func ownershipChange() {
        let cluster = PlaneCluster()
        let key = cluster.key(ownedBy: [0, 1])
        let slot = KeySlot(of: key.span)
        cluster.wire.advance(by: .seconds(2))
        #expect(cluster.ask(request(key), at: 0) == .missing)
        let replica = cluster.replicas[0]
        let stamp = replica.latestStamp(before: .seconds(1), at: cluster.wire.moment(of: 0).wall)
        #expect(replica.isComplete(slot, upTo: stamp))

        replica.publish(makeOwnership(local: 0, count: 1, replicaCount: 1))
        #expect(replica.isComplete(slot, upTo: stamp))
        replica.publish(.none)
        replica.publish(makeOwnership(local: 0, count: 1, replicaCount: 1))

        #expect(!replica.isComplete(slot, upTo: stamp))
    }
}

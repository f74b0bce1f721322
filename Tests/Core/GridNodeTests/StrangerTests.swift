import GridDeterminism
import GridIdentity
import GridLink
import GridPlacement
import GridReplication
import Testing

@testable import GridNode

/// Some members place the slots on node 3 as well, and others do not.
@Suite("Members that do not take themselves for owners")
struct StrangerTests {
    private let cluster = PlaneCluster(4)

    /// A key that belongs to nodes 1 and 3, and to 1 and 2 without node 3.
    private let key: [UInt8] = {
        let tables = [3, 4].map { makeOwnership(local: 0, count: $0).table }
        for number in 0..<10_000 {
            let key = bytes("key-\(number)")
            let owners = tables.map { Array($0.owners(of: KeySlot(of: key.span))) }
            if owners == [[1, 2], [1, 3]] { return key }
        }
        fatalError("no key goes from node 2 to node 3")
    }()

    /// Lets the entry node and the primary go by a placement on so many members.
    private func place(on count: Int) {
        for number in [0, 1] {
            cluster.place(number, on: count)
            cluster.settle(number)
        }
    }

    private func write(_ concern: WriteConcern, at number: Int = 0) -> BegunOperation {
        let update = EntryUpdate(key: key, value: .store(bytes("v")))
        return cluster.begin(.update(update, concern: concern), at: number)
    }

    @Test(
        "The confirmation of a former owner does not count; the present one is asked as soon as it is known",
        arguments: [WriteConcern.quorum, .all])
    func formerOwner(concern: WriteConcern) {
        place(on: 3)

        let operation = write(concern)
        #expect(cluster.answer(to: operation, at: 0) == nil)
        #expect(cluster.dissenters[1] == [identity(2).address])
        place(on: 4)
        cluster.wire.advance(by: .milliseconds(50))

        #expect(cluster.answer(to: operation, at: 0) == applied)
        #expect(cluster.held(key, at: 3) == "v")
        #expect(cluster.wire.stations[0].machine.operationCount == 0)
    }

    @Test("An owner that does not know of it yet is asked again until it does")
    func futureOwner() {
        place(on: 3)

        let operation = write(.quorum)
        cluster.wire.advance(by: .milliseconds(120))
        #expect(cluster.answer(to: operation, at: 0) == nil)
        cluster.place(2, on: 3)
        cluster.wire.advance(by: .milliseconds(50))

        #expect(cluster.answer(to: operation, at: 0) == applied)
    }

    @Test("When the members do not come to agree in time, it is unknown whether the write was made")
    func disagreement() {
        place(on: 3)

        let operation = write(.quorum)
        cluster.wire.advance(by: .seconds(2))

        let expected = OperationFailure.timedOut(answered: 1, required: 2, silent: [identity(2).node])
        #expect(cluster.answer(to: operation, at: 0) == .failed(expected))
        #expect(cluster.wire.stations[0].machine.operationCount == 0)
    }

    @Test("A timeout does not name the member through which the write was made")
    func silentEntryNode() {
        place(on: 3)

        let operation = write(.quorum, at: 2)
        cluster.wire.advance(by: .seconds(2))

        #expect(
            cluster.answer(to: operation, at: 2) == .failed(.timedOut(answered: 1, required: 2, silent: [])))
    }

    @Test("A write of concern local goes to a former owner, which is then asked for its view")
    func formerOwnerOfLocalWrite() {
        place(on: 3)
        cluster.wire.stations[1].isDeaf = true

        #expect(cluster.answer(to: write(.local), at: 0) == applied)
        #expect(cluster.dissenters[0] == [identity(2).address])
    }

    @Test("A member that leaves is one owner more for the others, and takes the next owners for owners")
    func leaving() {
        place(on: 3)
        cluster.replicas[2].slots.advance(by: .beginLeaving)
        #expect(cluster.answer(to: write(.all), at: 0) == applied)
        cluster.replicas[2].slots.advance(by: .announceLeaving)

        cluster.replicas[1].slots.advance(by: .beginLeaving)
        // Until it has placed the slots without itself, it writes to the present owners, whose denial counts.
        let operation = write(.all)
        #expect(cluster.answer(to: operation, at: 0) == nil)

        let old = cluster.replicas[1].ownership
        let table = PlacementTable(
            members: (0..<3).map { RingMember(id: identity($0).node, weight: $0 == 1 ? 0 : 1) },
            configuration: PlacementConfiguration(virtualNodeCount: 64, replicaCount: 2))
        let new = Ownership(
            table: table, localIndex: 1, addresses: old.addresses, outboxes: old.outboxes,
            former: old.table, ordering: old.table, capabilities: old.capabilities)
        cluster.replicas[1].publish(new)
        cluster.wire.run(1) { $0.ownershipChanged(to: new, at: $1, into: &$2) }
        cluster.wire.advance(by: .milliseconds(100))

        #expect(cluster.answer(to: operation, at: 0) == applied)
    }

    @Test("A member that has not joined yet has no view of its own, and counts as what others take it for")
    func joining() {
        place(on: 3)
        cluster.replicas[2].publish(.none)

        #expect(cluster.answer(to: write(.all), at: 0) == applied)
    }

    @Test("A majority of answers comes from members that take themselves for owners")
    func reading() {
        for number in [1, 2] { cluster.plant("old", key, at: number, age: .seconds(5)) }
        cluster.plant("new", key, at: 3)
        cluster.place(0, on: 3)

        let operation = cluster.begin(.read(key: key, level: .quorum), at: 0)
        #expect(cluster.answer(to: operation, at: 0) == nil)
        cluster.place(0, on: 4)
        cluster.wire.advance(by: .milliseconds(50))

        guard case .found(let entry)? = cluster.answer(to: operation, at: 0) else {
            Issue.record("the key was not found")
            return
        }
        #expect(entry.value == bytes("new"))
    }
}

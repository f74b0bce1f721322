import GridDeterminism
import GridIdentity
import GridLink
import GridPlacement
import GridReplication
import GridVersioning
import Testing

@testable import GridNode

@Suite("A restart under the same name")
struct RestartTests {
    private let replica = makeReplica(0)
    private var handoff: Handoff

    init() {
        handoff = Handoff(replica: replica, configuration: NodeConfiguration(identity: identity(0)))
    }

    private func moment(_ seconds: Int) -> Moment {
        Moment(
            instant: .zero + .seconds(seconds),
            wall: WallTime(milliseconds: 1_000_000_000) + .seconds(seconds))
    }

    /// Publishes a placement of these members, of which the `leavers` own nothing.
    private mutating func place(
        _ numbers: [Int], leavers: Set<Int> = [], replicaCount: Int = 2, for restart: Restart? = nil,
        at second: Int
    ) {
        func table(without leavers: Set<Int>) -> PlacementTable {
            PlacementTable(
                members: numbers.map {
                    RingMember(id: identity($0).node, weight: leavers.contains($0) ? 0 : 1)
                },
                configuration: PlacementConfiguration(virtualNodeCount: 64, replicaCount: replicaCount))
        }
        let old = replica.ownership
        let outboxes = numbers.map { number in
            let (node, address) = (identity(number).node, identity(number).address)
            return number == 0
                ? nil : old.outbox(of: node) ?? Outbox(peer: node, address: address, number: UInt32(number))
        }
        let new = Ownership(
            table: table(without: leavers), localIndex: 0, addresses: numbers.map { identity($0).address },
            outboxes: outboxes, former: old.table, ordering: leavers.isEmpty ? nil : table(without: []),
            capabilities: numbers.map { _ in .current })
        var effects = NodeEffects()
        handoff.publish(new, hasLeft: false, for: restart, at: moment(second), into: &effects)
    }

    /// The slots that this node would begin to hand off to these members.
    private func handedOff(to numbers: [Int], at second: Int) -> SlotSet {
        handedOff(by: replica, to: numbers, at: moment(second).instant)
    }

    private func handedOff(by replica: Replica, to numbers: [Int], at instant: Instant) -> SlotSet {
        var slots = SlotSet()
        for outbox in numbers.compactMap({ replica.ownership.outbox(of: identity($0).node) }) {
            while let batch = outbox.beginComparison(at: instant) {
                if batch.reason == .handoff { slots.formUnion(batch.slots) }
                outbox.finishComparison(ofEmpty: batch.slots, isHandoff: false)
            }
        }
        return slots
    }

    @Test("The node hands off only the slots that have no other owner", arguments: [1, 2])
    mutating func leaver(replicaCount: Int) {
        place([0, 1, 2], replicaCount: replicaCount, at: 0)
        let owned = replica.ownership.localSlots

        place([0, 1, 2], leavers: [0], replicaCount: replicaCount, for: .ofThisNode, at: 100)

        #expect(handedOff(to: [1, 2], at: 100) == (replicaCount == 1 ? owned : SlotSet()))
    }

    @Test("It hands off everything when another member leaves too")
    mutating func secondLeaver() {
        place([0, 1, 2, 3], at: 0)
        let owned = replica.ownership.localSlots
        place([0, 1, 2, 3], leavers: [0], for: .ofThisNode, at: 100)

        place([0, 1, 2, 3], leavers: [0, 1], at: 100)

        #expect(handedOff(to: [2], at: 100) == owned)
        #expect(handedOff(to: [3], at: 100) == owned)
    }

    @Test("The others hand off its slots only when it has not returned in time")
    mutating func waiting() {
        place([0, 1, 2], at: 0)
        let shared = SlotSet(replica.ownership.slots(sharedWith: 2))

        place([0, 1], for: .ofPeer, at: 100)

        #expect(handedOff(to: [1], at: 129).isEmpty)
        #expect(handedOff(to: [1], at: 130) == shared)
    }

    @Test("A member that hears of the restart only by gossip waits too", arguments: [true, false])
    func gossiped(isRestart: Bool) {
        let cluster = NodeCluster(4)
        cluster.startAll()
        cluster.drainOutboxes()
        cluster.wire.stations[0].unheard = [3]

        cluster.wire.run(3) { $0.leave(handingOffFor: .seconds(1), isRestart: isRestart, at: $1, into: &$2) }
        cluster.wire.advance(by: .seconds(3))

        #expect(cluster.memberNames(0) == ["node-0", "node-1", "node-2"])
        func isHandingOff(after wait: Duration) -> Bool {
            handedOff(by: cluster.replicas[0], to: [1], at: cluster.wire.now + wait) != SlotSet()
        }
        #expect(isHandingOff(after: .seconds(10)) == !isRestart)
        if isRestart { #expect(isHandingOff(after: .seconds(30))) }
    }

    @Test("They stop waiting when another member fails")
    mutating func secondFailure() {
        place([0, 1, 2, 3], at: 0)
        let shared = SlotSet([2, 3].flatMap(replica.ownership.slots(sharedWith:)))
        place([0, 1, 2], for: .ofPeer, at: 100)

        place([0, 1], at: 101)

        #expect(shared.subtracting(handedOff(to: [1], at: 104)).isEmpty)
    }

    @Test("When it returns, only it is sent its slots, after a crash too", arguments: [Restart.ofPeer, nil])
    mutating func returning(restart: Restart?) {
        place([0, 1, 2], at: 0)
        let shared = SlotSet(replica.ownership.slots(sharedWith: 2))
        place([0, 1], for: restart, at: 100)

        place([0, 1, 2], at: 105)

        #expect(handedOff(to: [1], at: 200).isEmpty)
        #expect(shared.subtracting(handedOff(to: [2], at: 105)).isEmpty)
    }
}

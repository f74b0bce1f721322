import GridDeterminism
import GridIdentity
import GridLink
import GridPlacement
import GridReplication
import Testing

@testable import GridNode

@Suite("The poll that ends a handoff early")
struct HandoffPollTests {
    private let ownership = makeOwnership(local: 0, count: 3)

    @Test("It ends when every other member has confirmed the same placement")
    func confirmations() {
        var poll = HandoffPoll(ownership, at: .zero)
        let placement = ownership.table.fingerprint

        let isOver = [(1, placement), (1, placement), (2, placement + 1)].map {
            poll.noteDelivery(by: identity($0).node, placedAs: $1)
        }
        let asked = poll.takeDue(at: .zero + .seconds(1))
        let isOverAtLast = poll.noteDelivery(by: identity(2).node, placedAs: placement)

        #expect(isOver == [false, false, false])
        #expect(asked == [identity(2).address])
        #expect(isOverAtLast)
        #expect(poll.dueAt == .distantFuture)
    }

    @Test("A member that misses others is awaited no more, and does not end the poll")
    func report() {
        var poll = HandoffPoll(ownership, at: .zero)
        let awaited = [0, 1, 2].map(poll.awaits)

        let isOver = [(1, false), (2, true)].map {
            poll.noteDelivery(by: identity($0).node, placedAs: ownership.table.fingerprint, isFinal: $1)
        }

        #expect(awaited == [false, true, true])
        #expect(isOver == [false, false])
        #expect([1, 2].map(poll.awaits) == [false, false])
    }

    @Test("A member confirms nothing while it has slots to hand over")
    func pending() {
        _ = ownership.outboxes[1]?.enqueue(SlotSet([KeySlot(index: 1)]), for: .handoff)
        let poll = HandoffPoll(ownership, at: .zero)

        let isDelivered = [1, 2].map {
            poll.isDelivered(to: identity($0).node, placedAs: ownership.table.fingerprint)
        }

        #expect(isDelivered == [false, true])
    }

    @Test("A hundred members are asked in turns, and end the wait like a few")
    func many() {
        let ownership = makeOwnership(local: 0, count: 100)
        var poll = HandoffPoll(ownership, at: .zero)

        let asked = [1, 2].map { poll.takeDue(at: .zero + .seconds($0)) }
        let isOver = (1..<100).map {
            poll.noteDelivery(by: identity($0).node, placedAs: ownership.table.fingerprint)
        }

        #expect(asked.map(\.count) == [64, 64])
        #expect(Set(asked.joined()).count == 99)
        #expect(isOver.firstIndex(of: true) == 98)
    }
}

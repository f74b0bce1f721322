import GridDeterminism
import GridReplication

@testable import GridCommands

extension SessionHarness {
    /// Sends the commands at once; returns the replies that need no answer.
    @discardableResult
    func pipeline(_ lines: [String]) -> String {
        String(decoding: send(lines.flatMap(Self.request)), as: UTF8.self)
    }

    var keysUnderWay: [String] { dispatched.map { String(decoding: $0.request.key, as: UTF8.self) } }

    /// Answers everything, in the order that `choose` says; returns the replies.
    func drain(choosing choose: (Int) -> Int = { _ in 0 }) -> String {
        var replies = ""
        for _ in 0..<10_000 where !dispatched.isEmpty {
            answerDispatched(at: choose(dispatched.count))
            replies += wait(.zero)
        }
        return replies
    }

    /// Answers what is under way in a random order, and stops chains at random places.
    func drain(by random: inout SeededRandom) -> String {
        var replies = drain { random.next(below: $0) }
        for _ in 0..<10_000 where !chains.isEmpty {
            replies += answerChain(at: random.next(below: chains.count), count: 1 + random.next(below: 6))
        }
        return replies
    }
}

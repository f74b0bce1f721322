import GridNode
import GridReplication
import GridRuntime

/// Performs one round of a transaction of the library, a bounded number of its requests at a time.
final class TransactionRound: @unchecked Sendable {
    // `@unchecked Sendable`: it never leaves the thread of the plane's loop.

    private static let maximumPendingCount = 64

    private let requests: [CacheRequest]
    private let locks: LockingCommand
    private let plane: PlaneDriver
    private let trace: TraceContext?
    private let completion: ([CacheAnswer]) -> Void
    /// In the order of the requests, with `.missing` for those still pending.
    private var answers: [CacheAnswer]
    private var begunCount = 0
    private var answeredCount = 0

    init(
        of requests: [CacheRequest], under locks: LockingCommand, on plane: PlaneDriver,
        tracedBy trace: TraceContext?, _ completion: @escaping ([CacheAnswer]) -> Void
    ) {
        (self.requests, self.locks, self.plane, self.trace) = (requests, locks, plane, trace)
        self.completion = completion
        answers = Array(repeating: .missing, count: requests.count)
    }

    func begin() {
        guard locks.clears(requests) else { return locks.postpone(requests, then: completion) }
        beginMore()
    }

    private func beginMore() {
        while begunCount < requests.count, begunCount - answeredCount < Self.maximumPendingCount {
            let index = begunCount
            begunCount += 1
            // As jobs, the parts of a large transaction that this node executes do not all run in one turn.
            if !plane.loop.submit({ self.ask(index) }) { note(.failed(.shuttingDown), at: index) }
        }
        guard answeredCount == requests.count else { return }
        locks.endRound()
        completion(answers)
    }

    private func ask(_ index: Int) {
        let start = plane.loop.now
        plane.perform(requests[index], tracedBy: trace) { [self] answer in
            locks.note(answer, to: requests[index], since: start)
            note(answer, at: index)
            beginMore()
        }
    }

    private func note(_ answer: CacheAnswer, at index: Int) {
        answers[index] = answer
        answeredCount += 1
    }
}

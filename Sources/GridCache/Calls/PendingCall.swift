private import GridCollections
internal import GridNode

/// One task's wait for one request, which ends with the first of its answer, its deadline and its cancellation.
final class PendingCall<Answer: Sendable>: Sendable {
    enum Outcome: Sendable {
        case answered(Answer)
        case cancelled(wasSent: Bool)
        case timedOut
    }

    private enum State {
        case idle
        case waiting(CheckedContinuation<Outcome, Never>)
        /// The wait has ended before it has begun.
        case early(Outcome)
        case over
    }

    let ticket = RequestTicket()

    private let state = Locked(State.idle)

    /// Calls `begin`, which sends the request, and returns the first outcome.
    func outcome(after begin: () -> Void) async -> Outcome {
        await withCheckedContinuation { continuation in
            let early = state.withLock { state -> Outcome? in
                if case .early(let outcome) = state { return outcome }
                state = .waiting(continuation)
                return nil
            }
            guard let early else { return begin() }
            continuation.resume(returning: early)
        }
    }

    func answer(_ answer: Answer) { end(with: .answered(answer)) }

    func cancel() { end(with: .cancelled(wasSent: ticket.abandon())) }

    func timeOut() {
        _ = ticket.abandon()
        end(with: .timedOut)
    }

    private func end(with outcome: Outcome) {
        let continuation = state.withLock { state -> CheckedContinuation<Outcome, Never>? in
            switch state {
            case .idle: state = .early(outcome)
            case .waiting(let continuation):
                state = .over
                return continuation
            case .early, .over: break
            }
            return nil
        }
        continuation?.resume(returning: outcome)
    }
}

private import GridCollections

/// One call that waits for loads: its order of arrival, and the results that other tasks deliver to it.
final class Caller: Sendable {
    typealias Outcome = Result<Finding, any Error>

    private struct State {
        var shared: [[UInt8]: Outcome] = [:]
        var failureCounts: [[UInt8]: Int] = [:]
        var own: Result<[Finding], any Error>?
        var loaded: [Finding]?
        var isPastSoftTimeout = false
        var focus: [UInt8]?
    }

    /// Callers of one namespace are numbered as they arrive.
    let number: UInt64
    let wait: TimedWait

    private let state = Locked(State())

    init(number: UInt64, wait: TimedWait) {
        self.number = number
        self.wait = wait
    }

    /// The key for which this caller talks to the cluster on behalf of those queued behind it; only ``Flights`` sets it.
    var focus: [UInt8]? {
        get { state.withLock { $0.focus } }
        set { state.withLock { $0.focus = newValue } }
    }

    /// Delivers what another caller has found for a key: a value, or an error.
    func give(_ outcome: Outcome, for key: [UInt8]) { tell { $0.shared[key] = outcome } }

    func takeShared() -> [[UInt8]: Outcome] { state.withLock { exchange(&$0.shared, with: [:]) } }

    /// Counts a failed load of another caller; after `loadAttemptCount` of them, this caller gets the latest error.
    func noteFailure(_ error: any Error, for key: [UInt8]) {
        tell { state in
            state.failureCounts[key, default: 0] += 1
            if state.failureCounts[key] == NamespaceOptions.loadAttemptCount {
                state.shared[key] = .failure(error)
            }
        }
    }

    /// Delivers the result of this caller's own load.
    func finish(with outcome: Result<[Finding], any Error>) { tell { $0.own = outcome } }

    /// Offers the result of this caller's own load while it is being stored.
    func offer(_ findings: [Finding]) { state.withLock { $0.loaded = findings } }

    /// A caller that `isOverdue` does not wait for the result to be stored.
    func takeOwn(isOverdue: Bool) -> Result<[Finding], any Error>? {
        state.withLock { state in
            guard let own = state.own.take() ?? (isOverdue ? state.loaded.map { .success($0) } : nil) else {
                return nil
            }
            state.loaded = nil
            return own
        }
    }

    /// Signals that the soft timeout has passed.
    func noteSoftTimeout() { tell { $0.isPastSoftTimeout = true } }

    func takeSoftTimeout() -> Bool { state.withLock { exchange(&$0.isPastSoftTimeout, with: false) } }

    private func tell(_ change: (inout State) -> Void) {
        state.withLock { change(&$0) }
        wait.alarm.ring()
    }
}

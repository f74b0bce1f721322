private import GridCollections

/// One call that waits for loads: its place in time, and what others leave for it.
final class Caller: Sendable {
    typealias Outcome = Result<Finding, any Error>

    private struct State {
        var shared: [[UInt8]: Outcome] = [:]
        var failureCounts: [[UInt8]: Int] = [:]
        var own: Result<[Finding], any Error>?
        var isImpatient = false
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

    /// The key about which it talks to the cluster for those behind it in ``Flights``, which alone changes that.
    var focus: [UInt8]? {
        get { state.withLock { $0.focus } }
        set { state.withLock { $0.focus = newValue } }
    }

    /// Another caller has found the value of a key, or that it cannot be loaded now.
    func give(_ outcome: Outcome, for key: [UInt8]) { tell { $0.shared[key] = outcome } }

    func takeShared() -> [[UInt8]: Outcome] { state.withLock { exchange(&$0.shared, with: [:]) } }

    /// A load of another caller has failed; the caller gets the error of the last one that it puts up with.
    func noteFailure(_ error: any Error, for key: [UInt8]) {
        tell { state in
            state.failureCounts[key, default: 0] += 1
            if state.failureCounts[key] == NamespaceOptions.loadAttemptCount {
                state.shared[key] = .failure(error)
            }
        }
    }

    /// Its own load has ended.
    func finish(with outcome: Result<[Finding], any Error>) { tell { $0.own = outcome } }

    func takeOwn() -> Result<[Finding], any Error>? { state.withLock { $0.own.take() } }

    /// Its soft timeout has passed.
    func losePatience() { tell { $0.isImpatient = true } }

    func takeImpatience() -> Bool { state.withLock { exchange(&$0.isImpatient, with: false) } }

    private func tell(_ change: (inout State) -> Void) {
        state.withLock { change(&$0) }
        wait.alarm.ring()
    }
}

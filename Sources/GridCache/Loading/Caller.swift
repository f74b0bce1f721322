private import GridCollections

/// What a caller gets for one key.
struct Finding: Sendable {
    /// `nil` when the origin has none.
    let value: [UInt8]?
    /// What the read counts as.
    var event = NamespaceState.Event.miss
}

/// One call that waits for a load: its place in time, its deadline, and what others leave for it.
final class Caller: Sendable {
    private struct State {
        var finding: Finding?
        var outcome: Result<[[UInt8]?], any Error>?
        var isTimedOut = false
        var isQueued = false
    }

    /// Callers of one namespace are numbered as they arrive.
    let number: UInt64
    let alarm = Alarm()

    private let timeout: Duration
    private let state = Locked(State())

    init(number: UInt64, timeout: Duration) {
        self.number = number
        self.timeout = timeout
    }

    /// Whether it is among the callers of a key in ``Flights``, which alone changes that.
    var isQueued: Bool {
        get { state.withLock { $0.isQueued } }
        set { state.withLock { $0.isQueued = newValue } }
    }

    var hasFinding: Bool { state.withLock { $0.finding != nil } }

    /// Requires that the caller still waits.
    func checkIsWaiting() throws {
        try Task.checkCancellation()
        if state.withLock({ $0.isTimedOut }) { throw GridCacheError.loadTimedOut(after: timeout) }
    }

    func timeOut() { tell { $0.isTimedOut = true } }

    /// Another caller has found the value.
    func give(_ finding: Finding) { tell { $0.finding = finding } }

    func takeFinding() -> Finding? { state.withLock { $0.finding.take() } }

    /// Its own load has ended.
    func finish(with outcome: Result<[[UInt8]?], any Error>) { tell { $0.outcome = outcome } }

    /// Waits for its own load.
    func outcome() async throws -> [[UInt8]?] {
        while true {
            if let outcome = state.withLock({ $0.outcome.take() }) { return try outcome.get() }
            try checkIsWaiting()
            await alarm.wait()
        }
    }

    private func tell(_ change: (inout State) -> Void) {
        state.withLock { change(&$0) }
        alarm.ring()
    }
}

private import GridCollections

/// The wait of a caller for a value or a lock, or of a load for its loader; its timeout or the shutdown of the member interrupts it.
final class TimedWait: Sendable {
    let alarm = Alarm()

    private let state = Locked<GridCacheError?>(nil)

    /// The first reason why the wait is over.
    var interruption: GridCacheError? { state.withLock { $0 } }

    func interrupt(with error: GridCacheError) {
        state.withLock { $0 = $0 ?? error }
        alarm.ring()
    }

    /// Requires that the task still waits.
    func check() throws {
        try Task.checkCancellation()
        if let interruption { throw interruption }
    }
}

/// The waits of one member.
final class TimedWaits: Sendable {
    private struct State {
        var waits: [ObjectIdentifier: TimedWait] = [:]
        var isShutDown = false
    }

    private let state = Locked(State())

    var isShutDown: Bool { state.withLock { $0.isShutDown } }

    var all: [TimedWait] { state.withLock { Array($0.waits.values) } }

    /// Interrupts the waits of all calls that have begun.
    func shutDown() {
        let wasShutDown = state.withLock { exchange(&$0.isShutDown, with: true) }
        if !wasShutDown { for wait in all { wait.interrupt(with: .shutDown) } }
    }

    /// Runs `body` with a wait of `timeout`, for a call that may have begun `afterShutdown`.
    func withWait<Output>(
        of timeout: Duration, on host: any NodeHost, afterShutdown: Bool,
        _ body: (TimedWait) async throws -> Output
    ) async rethrows -> Output {
        let wait = TimedWait()
        let isShutDown = state.withLock { state in
            state.waits[ObjectIdentifier(wait)] = wait
            return state.isShutDown
        }
        if isShutDown, !afterShutdown { wait.interrupt(with: .shutDown) }
        let cancel = host.schedule(after: timeout) { wait.interrupt(with: .loadTimedOut(after: timeout)) }
        defer {
            cancel()
            state.withLock { $0.waits[ObjectIdentifier(wait)] = nil }
        }
        return try await body(wait)
    }
}

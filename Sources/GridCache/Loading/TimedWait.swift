private import GridCollections

/// A wait for a value, a lock or a loader, which its timeout or the member's shutdown interrupts.
final class TimedWait: Sendable {
    let alarm = Alarm()

    private let state = Locked<GridCacheError?>(nil)

    /// The first reason why the wait is over.
    var interruption: GridCacheError? { state.withLock { $0 } }

    func interrupt(with error: GridCacheError) {
        state.withLock { $0 = $0 ?? error }
        alarm.ring()
    }

    /// Throws if the task was cancelled or the wait was interrupted.
    func check() throws {
        try Task.checkCancellation()
        if let interruption { throw interruption }
    }
}

/// All waits of one member, so that a shutdown can interrupt them.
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

    /// Runs `body` with a wait of `timeout`; the shutdown does not interrupt a call that began `afterShutdown`.
    ///
    /// The time that the call has `spent` already counts toward the timeout.
    func withWait<Output>(
        of timeout: Duration, spent: Duration = .zero, on host: any NodeHost, afterShutdown: Bool,
        _ body: (TimedWait) async throws -> Output
    ) async rethrows -> Output {
        let wait = TimedWait()
        let isShutDown = state.withLock { state in
            state.waits[ObjectIdentifier(wait)] = wait
            return state.isShutDown
        }
        if isShutDown, !afterShutdown { wait.interrupt(with: .shutDown) }
        let cancel = host.schedule(after: max(timeout - spent, .zero)) {
            wait.interrupt(with: .loadTimedOut(after: timeout))
        }
        defer {
            cancel()
            state.withLock { $0.waits[ObjectIdentifier(wait)] = nil }
        }
        return try await body(wait)
    }
}

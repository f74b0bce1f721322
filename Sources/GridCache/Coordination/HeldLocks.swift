private import GridCollections

/// The locks that callers at this member hold or are claiming, so that a shutdown can release them.
final class HeldLocks: Sendable {
    private struct State {
        var holds: [ObjectIdentifier: LockHold] = [:]
        var isClosed = false
        var isAwaited = false
    }

    /// The waits of the callers that want a lock.
    let waits = TimedWaits()

    private let state = Locked(State())
    /// A shutdown often runs in a cancelled task.
    private let released = Alarm(ignoresCancellation: true)

    /// Registers a hold before its claim; returns `false`, having done nothing, once the shutdown has begun.
    func add(_ hold: LockHold) -> Bool {
        state.withLock { state in
            if !state.isClosed { state.holds[ObjectIdentifier(hold)] = hold }
            return !state.isClosed
        }
    }

    func remove(_ hold: LockHold) {
        let isLast = state.withLock { state in
            state.holds.removeValue(forKey: ObjectIdentifier(hold)) != nil && state.isClosed
                && state.holds.isEmpty
        }
        if isLast { released.ring() }
    }

    /// Refuses further claims, interrupts the callers that wait, and cancels all bodies.
    func close() {
        let holds = state.withLock { exchange(&$0.isClosed, with: true) ? [] : Array($0.holds.values) }
        for hold in holds { hold.shutDown() }
        waits.shutDown()
    }

    /// Closes, and waits until all bodies have returned and their locks are released, but no longer than `limit`.
    func shutDown(on host: any NodeHost, within limit: Duration) async {
        close()
        guard state.withLock({ !exchange(&$0.isAwaited, with: true) && !$0.holds.isEmpty }) else { return }
        await host.waitForInvalidation(released, atMost: limit)
    }
}

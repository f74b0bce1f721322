private import GridCollections

/// The locks that callers at this member hold, so that a shutdown can release them.
final class HeldLocks: Sendable {
    private struct State {
        var holds: [ObjectIdentifier: LockHold] = [:]
        var isShutDown = false
    }

    private let state = Locked(State())
    private let released = Alarm()

    /// Registers a hold; after the shutdown, it cancels the hold's body at once.
    func add(_ hold: LockHold) {
        let isShutDown = state.withLock { state in
            state.holds[ObjectIdentifier(hold)] = hold
            return state.isShutDown
        }
        if isShutDown { hold.shutDown() }
    }

    func remove(_ hold: LockHold) {
        let isLast = state.withLock { state in
            state.holds[ObjectIdentifier(hold)] = nil
            return state.isShutDown && state.holds.isEmpty
        }
        if isLast { released.ring() }
    }

    /// Cancels all bodies, and waits until they have returned and their locks are released, but no longer than `limit`.
    func shutDown(on host: any NodeHost, within limit: Duration) async {
        let holds = state.withLock { exchange(&$0.isShutDown, with: true) ? [] : Array($0.holds.values) }
        guard !holds.isEmpty else { return }
        for hold in holds { hold.shutDown() }
        await host.waitForInvalidation(released, atMost: limit)
    }
}

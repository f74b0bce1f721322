private import GridCollections

/// Wakes one task, from any thread; a ring that comes before the wait is kept.
package final class Alarm: Sendable {
    private struct State {
        var isRung = false
        var sleeper: CheckedContinuation<Void, Never>?
    }

    private let state = Locked(State())

    private let ignoresCancellation: Bool

    init(ignoresCancellation: Bool = false) { self.ignoresCancellation = ignoresCancellation }

    package var isRung: Bool { state.withLock { $0.isRung } }

    var hasSleeper: Bool { state.withLock { $0.sleeper != nil } }

    func ring() {
        let sleeper = state.withLock { state in
            state.isRung = state.sleeper == nil
            return state.sleeper.take()
        }
        sleeper?.resume()
    }

    /// Returns after a ring, or when the task is cancelled, unless the alarm ignores that.
    package func wait() async {
        await withTaskCancellationHandler {
            await withCheckedContinuation { continuation in
                let isRung = state.withLock { state in
                    precondition(state.sleeper == nil, "two tasks wait for one alarm")
                    if !state.isRung { state.sleeper = continuation }
                    return exchange(&state.isRung, with: false)
                }
                if isRung { continuation.resume() }
            }
        } onCancel: {
            if !ignoresCancellation { ring() }
        }
    }
}

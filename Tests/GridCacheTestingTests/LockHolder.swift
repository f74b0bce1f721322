import GridCache
import GridCacheTesting
import Synchronization

/// A call of `withLock` for the lock `l`, whose body runs until the test ends it.
final class LockHolder: Sendable {
    private struct Body {
        var token: Int64?
        var isCancelled = false
        var end: CheckedContinuation<Void, Never>?
    }

    private final class SharedBody: Sendable {
        let state = Mutex(Body())

        func finish() { state.withLock { $0.end.take() }?.resume() }
    }

    let call: Lockstep.Call<Int64>

    private let body = SharedBody()
    private let steps: Lockstep

    /// `nil` until the body runs.
    var token: Int64? { body.state.withLock { $0.token } }
    var isCancelled: Bool { body.state.withLock { $0.isCancelled } }
    var isRunning: Bool { body.state.withLock { $0.end != nil } }
    var lockError: CacheLockError? { call.error as? CacheLockError }

    init(
        at member: Int, in steps: Lockstep, waitingAtMost timeout: Duration = .seconds(300),
        ignoresCancellation: Bool = false
    ) {
        self.steps = steps
        call = steps.start { [body, cache = steps.cluster[member].cache] in
            try await cache.withLock("l", waitingAtMost: timeout) { token in
                await withTaskCancellationHandler {
                    await withCheckedContinuation { end in
                        body.state.withLock { ($0.token, $0.end) = (token, end) }
                    }
                } onCancel: {
                    body.state.withLock { $0.isCancelled = true }
                    if !ignoresCancellation { body.finish() }
                }
                return token
            }
        }
    }

    func finish() {
        body.finish()
        steps.runTasks()
    }
}

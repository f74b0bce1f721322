internal import GridDeterminism

/// What ends the wait for a request before its answer or its own timeout does.
struct CallLimit: Sendable {
    /// When the wait ends, on the member's monotonic clock.
    var deadline: Instant?
    /// Whether the wait goes on in a cancelled task.
    var ignoresCancellation = false

    /// Whether the cancellation of the current task keeps a call from beginning.
    static var isCancelled: Bool { Task.isCancelled && LockHold.current?.isFinishing != true }
}

/// A piece of work for a loop.
typealias Job = @Sendable () -> Void

/// The jobs that have been submitted to a loop and have not run yet.
struct JobQueue {
    var waiting: [Job] = []
    /// Whether jobs are still taken; false from `stop()` on.
    var isAccepting = true
    /// Whether the wake-up handle may be used.
    var isOpen = false

    mutating func takeWaiting() -> [Job] {
        defer { waiting = [] }
        return waiting
    }
}

import GridCollections
import GridDeterminism

/// A thread of a slow or busy process: what it is at, and what waits for it.
struct SimulatedThread {
    /// When the thread has done what it is at.
    var freeAt = Instant.zero
    /// What happened meanwhile, in order.
    var waiting = Queue<WorldEvent>()
    /// Whether its timer has been late, and waits behind the input that had come by then.
    var hasPutOffTimer = false
    /// For how long its timer has had to wait at most.
    var longestTimerDelay = Duration.zero
}

package import GridCollections
package import GridDeterminism

/// A thread of a slow or busy process: what it is at, and what waits for it.
package struct SimulatedThread {
    /// When the thread has done what it is at.
    package var freeAt = Instant.zero
    /// What happened meanwhile, in order.
    package var waiting = Queue<ClusterEvent>()
    /// Whether its timer has been late, and waits behind the input that had come by then.
    private var hasPutOffTimer = false
    /// For how long its timer has had to wait at most.
    package private(set) var longestTimerDelay = Duration.zero

    package init() {}

    /// As in the real driver, a late timer waits once more, so that answers that have come are not taken for missing.
    mutating func putsOff(_ event: ClusterEvent, at now: Instant) -> Bool {
        guard case .wake(_, _, let time) = event else { return false }
        longestTimerDelay = max(longestTimerDelay, now.elapsed(since: time))
        hasPutOffTimer = !hasPutOffTimer && now > time + .milliseconds(10)
        if hasPutOffTimer { waiting.append(event) }
        return hasPutOffTimer
    }
}

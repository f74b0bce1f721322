internal import GridDeterminism

/// Divides the timeout of a call with a loader between the cluster and the origin.
struct LoadDeadline: Sendable {
    let start: Instant
    let timeout: Duration

    var end: Instant { start + timeout }

    /// For how long the cluster may be silent before the call goes on without it.
    var patience: Duration { timeout / 2 }

    /// The limit of a request that begins `now`; one that follows a wait for another's load still gets a quarter of the timeout.
    func limit(at now: Instant) -> CallLimit {
        CallLimit(deadline: min(max(start + patience, now + patience / 2), end))
    }
}

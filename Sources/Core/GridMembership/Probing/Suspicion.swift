package import GridDeterminism

/// A member that did not answer, and the time that it has to refute before it is declared dead.
///
/// An observer (accuser), which has itself failed to reach the member, keeps pinging it and finally declares it dead. Every other
/// node waits longer, so that the observers decide first, and then probes the member itself.
///
/// Source: Das, Gupta, Motivala, "SWIM" (DSN 2002), section 4.2.
package struct Suspicion: Hashable, Sendable {
    /// The member's place in the table.
    package let place: Int
    package private(set) var startedAt: Instant
    /// The observers: this node and its helpers; empty if this node has only been told of the suspicion.
    package internal(set) var accusers = AccuserSet()
    /// When the suspicion times out unless the member refutes it.
    package internal(set) var deadline = Instant.distantFuture
    /// When the member is asked again; `distantFuture` unless this node is an accuser.
    package internal(set) var nextPing = Instant.distantFuture

    init(of place: Int, at now: Instant) {
        self.place = place
        startedAt = now
    }

    /// Adds the observers of a probe that has just failed, this node among them.
    ///
    /// A suspicion learned from a peer may be stale, so the timeout restarts when this node's own probe first fails.
    mutating func join(_ accusers: AccuserSet, at now: Instant) {
        if self.accusers.isEmpty { startedAt = now }
        self.accusers.formUnion(accusers)
    }

    /// Gives the member more time, because this node may have missed its answer for `duration`.
    mutating func postpone(by duration: Duration, at now: Instant) {
        let missed = min(duration, now.elapsed(since: startedAt))
        startedAt = startedAt + missed
        deadline = deadline + missed
    }
}

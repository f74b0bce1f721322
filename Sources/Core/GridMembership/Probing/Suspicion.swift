package import GridDeterminism

/// A member that did not answer, and the time that it has to refute before it is declared dead.
///
/// Who does not reach the member itself, an accuser, keeps asking it, and declares it dead in the end. Everybody else
/// only waits longer, for the accusers' verdict, and then looks for itself.
///
/// Source: Das, Gupta, Motivala, "SWIM" (DSN 2002), section 4.2.
package struct Suspicion: Hashable, Sendable {
    /// Where the member is known.
    package let place: Int
    package private(set) var startedAt: Instant
    /// Who does not reach the member: this node and those whom it asked; empty when it only heard of it.
    package internal(set) var accusers = AccuserSet()
    /// When something has to be decided unless the member refutes.
    package internal(set) var deadline = Instant.distantFuture
    /// When the member is asked again; `distantFuture` unless this node is an accuser.
    package internal(set) var nextPing = Instant.distantFuture

    init(of place: Int, at now: Instant) {
        self.place = place
        startedAt = now
    }

    /// Adds those who have just failed to reach the member, this node among them.
    ///
    /// What a node has only heard of may be over: its own time begins when it finds out the same.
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

import GridDeterminism
import GridIdentity

/// Finds the members that this node could not reach for a while after a placement, and the moment when it can again.
///
/// The silence of such a member does not show that it has nothing to hand off. So the wait for its handoff begins only when it is
/// heard.
struct RollCall: Sendable {
    /// When to ask next.
    private(set) var dueAt: Instant

    private var callCount = 0
    private var silent: [NodeID] = []

    init(dueAt: Instant) { self.dueAt = dueAt }

    /// Notes the `silent` members, which are called again at `next`; returns whether one that had missed a call has been heard.
    ///
    /// Silence at the first call does not count, because the member may just have had nothing to send.
    mutating func note(silent: [NodeID], callingAgainAt next: Instant) -> Bool {
        callCount += 1
        dueAt = silent.isEmpty ? .distantFuture : next
        return exchange(&self.silent, with: silent).contains { !silent.contains($0) } && callCount > 2
    }

    mutating func stop() { dueAt = .distantFuture }
}

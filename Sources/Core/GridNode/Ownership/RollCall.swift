import GridDeterminism
import GridIdentity

/// Finds the members that this node could not reach for a while after a placement, and the moment when it can again.
///
/// That such a member has handed nothing over says nothing about what it holds: its wait begins only when it is heard.
struct RollCall: Sendable {
    /// When to ask next.
    private(set) var dueAt: Instant

    private var callCount = 0
    private var silent: [NodeID] = []

    init(dueAt: Instant) { self.dueAt = dueAt }

    /// Notes who has not been heard, and is asked again at `next`; returns whether one is back that had missed a call.
    ///
    /// Who is silent at the first call may just have had nothing to say.
    mutating func note(silent: [NodeID], callingAgainAt next: Instant) -> Bool {
        callCount += 1
        dueAt = silent.isEmpty ? .distantFuture : next
        return exchange(&self.silent, with: silent).contains { !silent.contains($0) } && callCount > 2
    }

    mutating func stop() { dueAt = .distantFuture }
}

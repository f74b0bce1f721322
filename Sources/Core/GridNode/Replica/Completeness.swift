import GridCollections
import GridIdentity
import GridVersioning

/// The timestamp up to which this node provably has every write of the slots that it owns.
///
/// A proof stays valid until the node gives the slot away.
final class Completeness: Sendable {
    private struct State {
        var slots = SlotSet()
        var stamp = HybridTimestamp.zero
        var absentees: [NodeID] = []
        /// The members that have left gracefully, the oldest first.
        var leavers: [OriginTag] = []
    }

    private static let maximumLeaverCount = 1_024

    private let state = Locked(State())

    /// Whether this node has received every write of the slot up to `stamp`, even if it no longer holds it.
    func covers(_ slot: KeySlot, upTo stamp: HybridTimestamp) -> Bool {
        state.withLock { $0.stamp >= stamp && $0.slots.contains(slot) }
    }

    /// Records that this node has every write of these slots up to `stamp`.
    func prove(_ slots: SlotSet, upTo stamp: HybridTimestamp) {
        state.withLock { state in
            // Another data plane may already have recorded a stronger proof.
            guard stamp >= state.stamp || !slots.subtracting(state.slots).isEmpty else { return }
            state.slots = slots
            state.stamp = stamp
        }
    }

    /// Drops the proof for all slots but `slots`, because other members own them now.
    func keep(_ slots: SlotSet) { state.withLock { $0.slots = $0.slots.intersection(slots) } }

    /// Records members that have left gracefully, and so have delivered the writes that they had acknowledged.
    func noteLeavers(_ members: [NodeID]) {
        state.withLock { state in
            for origin in members.map({ OriginTag(of: $0) }) where !state.leavers.contains(origin) {
                state.leavers.append(origin)
            }
            state.leavers.removeFirst(max(0, state.leavers.count - Self.maximumLeaverCount))
        }
    }

    func hasLeft(_ origin: OriginTag) -> Bool { state.withLock { $0.leavers.contains(origin) } }

    /// Whether `members` is not empty, and all of them have left gracefully.
    func haveLeft(_ members: [NodeID]) -> Bool {
        !members.isEmpty && members.allSatisfy { hasLeft(OriginTag(of: $0)) }
    }

    /// Members that were declared dead, and seeds that never answered; they may accept writes that this node does not learn of.
    var absentees: [NodeID] {
        get { state.withLock { $0.absentees } }
        set { state.withLock { $0.absentees = newValue } }
    }
}

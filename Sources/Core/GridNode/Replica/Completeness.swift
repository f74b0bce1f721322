import GridCollections
import GridIdentity
import GridVersioning

/// Up to when this node has every write of the slots that it owns, as far as it could be proven.
///
/// What was proven stays true: it only ends for a slot that the node gives away.
final class Completeness: Sendable {
    private struct State {
        var slots = SlotSet()
        var stamp = HybridTimestamp.zero
        var absentees: [NodeID] = []
        /// The oldest first.
        var leavers: [OriginTag] = []
    }

    private static let maximumLeaverCount = 1_024

    private let state = Locked(State())

    /// Whether every write of the slot up to `stamp` is here, or was.
    func covers(_ slot: KeySlot, upTo stamp: HybridTimestamp) -> Bool {
        state.withLock { $0.stamp >= stamp && $0.slots.contains(slot) }
    }

    /// Everything of these slots up to `stamp` is here.
    func prove(_ slots: SlotSet, upTo stamp: HybridTimestamp) {
        state.withLock { state in
            // Another plane may have found out more.
            guard stamp >= state.stamp || !slots.subtracting(state.slots).isEmpty else { return }
            state.slots = slots
            state.stamp = stamp
        }
    }

    /// Other members own what is not in `slots`.
    func keep(_ slots: SlotSet) { state.withLock { $0.slots = $0.slots.intersection(slots) } }

    /// These members have left gracefully, and so have delivered the writes that they had acknowledged.
    func noteLeavers(_ members: [NodeID]) {
        state.withLock { state in
            for origin in members.map({ OriginTag(of: $0) }) where !state.leavers.contains(origin) {
                state.leavers.append(origin)
            }
            state.leavers.removeFirst(max(0, state.leavers.count - Self.maximumLeaverCount))
        }
    }

    func hasLeft(_ origin: OriginTag) -> Bool { state.withLock { $0.leavers.contains(origin) } }

    /// Whether there are `members`, and all have left gracefully.
    func haveLeft(_ members: [NodeID]) -> Bool {
        !members.isEmpty && members.allSatisfy { hasLeft(OriginTag(of: $0)) }
    }

    /// Members that were given up, and seeds that never answered: they may accept writes where nobody hears of it.
    var absentees: [NodeID] {
        get { state.withLock { $0.absentees } }
        set { state.withLock { $0.absentees = newValue } }
    }
}

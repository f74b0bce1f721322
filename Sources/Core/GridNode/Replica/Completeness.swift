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
    }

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
    func keep(_ slots: SlotSet) {
        state.withLock { state in
            guard !state.slots.isEmpty else { return }
            state.slots = state.slots.subtracting(SlotSet.all.subtracting(slots))
        }
    }

    /// Members that were given up, and seeds that never answered: they may accept writes where nobody hears of it.
    var absentees: [NodeID] {
        get { state.withLock { $0.absentees } }
        set { state.withLock { $0.absentees = newValue } }
    }
}

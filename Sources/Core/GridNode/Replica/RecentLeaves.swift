private import GridCollections
import GridDeterminism
import GridIdentity
import GridVersioning

/// The slots that an owner has just left, and in which it may still be passing changes on; all threads share it.
///
/// A leaver confirms a change before the next owner has it. Once the primary has placed the slots without the leaver, it neither
/// asks that member nor remembers the key. If it evicts the change then, a poll finds only the older value of the handoff.
final class RecentLeaves: Sendable {
    private struct State: Sendable {
        var slots = SlotSet()
        /// The changes in question were made from then on.
        var start = WallTime(milliseconds: 0)
        /// By then they have arrived.
        var end = WallTime(milliseconds: 0)
    }

    private let state = Locked(State())

    /// The slots have been placed without members that owned `slots`, and have left gracefully.
    func note(_ slots: SlotSet, at wall: WallTime) {
        guard !slots.isEmpty else { return }
        state.withLock { state in
            if state.end <= wall { state = State(start: wall - Rebalance.spreadingTime) }
            state.slots.formUnion(slots)
            state.end = wall + Rebalance.spreadingTime
        }
    }

    /// Whether a change with this stamp, or an earlier one, may still be on its way through a leaver.
    func mayBeUnderWay(upTo stamp: HybridTimestamp, in slot: KeySlot, at wall: WallTime) -> Bool {
        state.withLock { wall < $0.end && $0.start <= stamp.wall && $0.slots.contains(slot) }
    }
}

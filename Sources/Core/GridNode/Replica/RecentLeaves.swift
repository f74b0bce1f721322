private import GridCollections
import GridDeterminism
import GridIdentity
import GridVersioning

/// The slots that an owner has just left, and whose changes it may still be relaying; all threads share it.
///
/// A leaving member confirms a change before the next owner has it. Once the primary has a placement without that member, it
/// neither asks the member nor tracks the key. If it evicts the change then, a replica query finds only the older value from the
/// handoff.
final class RecentLeaves: Sendable {
    private struct State: Sendable {
        var slots = SlotSet()
        /// The earliest time of a change that may still be in transit.
        var start = WallTime(milliseconds: 0)
        /// The time by which those changes have arrived.
        var end = WallTime(milliseconds: 0)
    }

    private let state = Locked(State())

    /// Records a new placement without members that owned `slots` and have left gracefully.
    func note(_ slots: SlotSet, at wall: WallTime) {
        guard !slots.isEmpty else { return }
        state.withLock { state in
            if state.end <= wall { state = State(start: wall - Rebalance.spreadingTime) }
            state.slots.formUnion(slots)
            state.end = wall + Rebalance.spreadingTime
        }
    }

    /// Whether a change with this timestamp, or an earlier one, may still be in transit through a member that has left.
    func mayBeUnderWay(upTo stamp: HybridTimestamp, in slot: KeySlot, at wall: WallTime) -> Bool {
        state.withLock { wall < $0.end && $0.start <= stamp.wall && $0.slots.contains(slot) }
    }
}

import GridDeterminism
import GridIdentity
private import Synchronization

/// The slots that this node's users have changed lately at another member; all threads share it.
///
/// Until every owner has such a change, only the primary is sure to show it. Slots share places, so some count as changed that are not.
final class RecentWrites: Sendable {
    /// How long replication takes at most while members reach each other.
    private static let lifetime = Duration.seconds(10)

    /// Each place has the millisecond until which its slots count.
    private let places = InlineArray<1_024, Atomic<UInt64>> { _ in Atomic(0) }
    private let unorderedEnd = Atomic<UInt64>(0)
    private let overdueEnd = Atomic<UInt64>(0)
    private let removals = Atomic<UInt64>(0)

    /// Until when the slot counts as changed.
    func end(of slot: KeySlot) -> WallTime {
        WallTime(milliseconds: places[Int(slot.index) % places.count].load(ordering: .sequentiallyConsistent))
    }

    func note(_ slot: KeySlot, at wall: WallTime) {
        places[Int(slot.index) % places.count].max(
            (wall + Self.lifetime).milliseconds, ordering: .sequentiallyConsistent)
    }

    /// A write of a user has ended, and may have been applied; unless it `isHeldHere` only the primary is sure to show it.
    func noteWrite(in slot: KeySlot, isHeldHere: Bool, mayRemove: Bool, at wall: WallTime) {
        if !isHeldHere { note(slot, at: wall) }
        if mayRemove { removals.wrappingAdd(1, ordering: .releasing) }
    }

    /// How many changes of users may have removed a key, at whichever member.
    var removalCount: UInt64 { removals.load(ordering: .acquiring) }

    /// Until when an order of a user may be under way that was overdue while this node took no more requests.
    var overdueUntil: Instant { Instant(nanoseconds: overdueEnd.load(ordering: .relaxed)) }

    func noteOverdue(until end: Instant) { overdueEnd.max(end.nanoseconds, ordering: .relaxed) }

    /// A write of concern `local` was stamped here, and goes to the primary through an outbox.
    func noteUnordered(at wall: WallTime) {
        unorderedEnd.store((wall + Self.lifetime).milliseconds, ordering: .relaxed)
    }

    /// Whether such a write may still be in an outbox.
    func hasUnordered(at wall: WallTime) -> Bool { wall.milliseconds < unorderedEnd.load(ordering: .relaxed) }
}

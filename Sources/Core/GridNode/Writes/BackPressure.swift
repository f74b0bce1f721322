import GridDeterminism
import GridIdentity
import GridPlacement
import GridReplication
private import Synchronization

/// Slows writers down to the pace of an owner that takes changes, but more slowly than they are made.
///
/// A write is made at once, so the order of writes stays. Its answer is held back, the longer the fuller the outbox is; writers that
/// wait for their answers then come to rest at the rate at which it empties. See <doc:Replication>.
final class BackPressure: Sendable {
    /// An owner that confirms nothing for so long is not slow but gone.
    private static let patience = Duration.seconds(1)

    /// Until when there may be pressure, in milliseconds of the wall clock: mostly there is none, and a write pays for one look.
    private let end = Atomic<UInt64>(0)

    /// Whether any write may have to wait.
    @inline(__always)
    func isPossible(at wall: WallTime) -> Bool { wall.milliseconds < end.load(ordering: .relaxed) }

    /// The owner behind an outbox has just confirmed a batch.
    func observe(_ outbox: Outbox, at wall: WallTime) {
        guard outbox.pressure(confirmingSince: wall) > 0 else { return }
        end.store((wall + Self.patience).milliseconds, ordering: .relaxed)
    }

    /// The pressure on writers of a slot, from 0 to 100.
    func percentage(in slot: KeySlot, _ ownership: @autoclosure () -> Ownership, at wall: WallTime) -> Int {
        guard isPossible(at: wall) else { return 0 }
        let ownership = ownership()
        let outboxes = ownership.table.owners(of: slot).lazy.compactMap { ownership.outboxes[Int($0)] }
        return outboxes.map { $0.pressure(confirmingSince: wall - Self.patience) }.max() ?? 0
    }
}

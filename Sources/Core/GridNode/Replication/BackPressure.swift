import GridDeterminism
import GridIdentity
import GridPlacement
import GridReplication
private import Synchronization

/// Slows writers down when another owner accepts their changes more slowly than they make them.
///
/// The write is applied at once, which keeps the order of writes. Only its answer is delayed, and the fuller the outbox, the
/// longer the delay. Writers that wait for their answers thus settle at the rate at which the outbox drains. See
/// <doc:Replication>.
final class BackPressure: Sendable {
    /// An owner that confirms nothing for this long counts as gone, and no longer slows writers down.
    private static let confirmationTimeout = Duration.seconds(1)

    /// Until when there may be pressure, in wall-clock milliseconds; usually there is none, and a write costs one atomic load.
    private let end = Atomic<UInt64>(0)

    /// Whether any write may have to wait.
    @inline(__always)
    func isPossible(at wall: WallTime) -> Bool { wall.milliseconds < end.load(ordering: .relaxed) }

    /// Checks an outbox for pressure after its peer has confirmed a batch.
    func observe(_ outbox: Outbox, at wall: WallTime) {
        guard outbox.pressure(confirmingSince: wall) > 0 else { return }
        end.store((wall + Self.confirmationTimeout).milliseconds, ordering: .relaxed)
    }

    /// The pressure on writers of a slot, from 0 to 100.
    func percentage(in slot: KeySlot, _ ownership: @autoclosure () -> Ownership, at wall: WallTime) -> Int {
        guard isPossible(at: wall) else { return 0 }
        let ownership = ownership()
        let outboxes = ownership.table.owners(of: slot).lazy.compactMap { ownership.outboxes[Int($0)] }
        return outboxes.map { $0.pressure(confirmingSince: wall - Self.confirmationTimeout) }.max() ?? 0
    }
}

package import GridDeterminism
import GridVersioning
public import Synchronization

/// Detects that the process was paused, before it serves any request that has waited meanwhile; all threads share it.
///
/// Other members may have replaced it as primary. An edit of its outdated replica would get a new timestamp and undo their
/// changes, including deletes. So after a stall every slot is in doubt; see ``PrimaryState``.
///
/// It uses the wall clock, because the monotonic clock stops while a machine is suspended.
@usableFromInline
package final class StallWatch: Sendable {
    /// Timers are too coarse to detect a shorter stall.
    private static let leastStall = Duration.milliseconds(12)
    /// A member that has failed is declared dead well within this time.
    ///
    /// One that is alive and still does not answer is cut off from this node, which then stays available as in any partition.
    private static let longestRecovery = Duration.seconds(30)
    private static let clockTolerance = Duration.seconds(1)

    private let primaryState: PrimaryState
    private let clock: HybridLogicalClock
    /// The wall clock time, in milliseconds, from which ``noteRunning(at:)`` is due again.
    @usableFromInline let nextNote = Atomic(UInt64.max)
    /// The shortest pause that counts as a stall, in milliseconds.
    private let shortestStall = Atomic<UInt64>(0)
    /// The wall clock time, in milliseconds, at which the latest stall ended; zero before the first.
    private let stallEnd = Atomic<UInt64>(0)

    init(_ primaryState: PrimaryState, _ clock: HybridLogicalClock) {
        self.primaryState = primaryState
        self.clock = clock
    }

    /// Begins to watch; returns at which interval the driver has to call ``noteRunning(at:)`` from now on.
    @discardableResult
    package func begin(for configuration: DataPlaneConfiguration, at wall: WallTime) -> Duration {
        // The limit is a little less than other members wait for a silent primary.
        let stall = max(configuration.silenceLimit, Self.leastStall)
        shortestStall.store(stall.wholeMilliseconds, ordering: .relaxed)
        nextNote.store((wall + stall / 6).milliseconds, ordering: .releasing)
        return stall / 3
    }

    /// Whether a thread has to call ``noteRunning(at:)`` before it acts by the wall clock time `milliseconds`.
    ///
    /// Inlinable for `.ci/run requests`.
    @inlinable
    package func isDue(atMilliseconds milliseconds: UInt64) -> Bool {
        milliseconds >= nextNote.load(ordering: .acquiring)
    }

    /// Records that the process runs at `wall`, and puts all slots in doubt if it has stalled since the last call.
    package func noteRunning(at wall: WallTime) {
        let (next, stall) = (nextNote.load(ordering: .acquiring), shortestStall.load(ordering: .relaxed))
        // A clock that was set back would otherwise hide every stall until it has caught up.
        let isSetBack = next != .max && wall.milliseconds + stall / 2 < next
        guard wall.milliseconds >= next || isSetBack else { return }
        if !isSetBack, wall.milliseconds - next >= stall - stall / 6, primaryState.hasRivals {
            stallEnd.store(wall.milliseconds, ordering: .releasing)
            primaryState.doubt(nil, at: clock.stamp(at: wall))
        }
        // Stored last, so that no other thread passes `isDue` before the slots are in doubt.
        nextNote.store(wall.milliseconds + stall / 6, ordering: .releasing)
    }

    /// Whether a stall has ended so recently that a member which does not answer may only be reconnecting or busy.
    func isRecovering(at wall: WallTime) -> Bool { hasEnded(within: Self.longestRecovery, before: wall) }

    func hasEnded(within time: Duration, before wall: WallTime) -> Bool {
        let end = stallEnd.load(ordering: .acquiring)
        guard end != 0 else { return false }
        // Another thread may have read the clock just before the stall was noted. An even earlier time means that the clock was
        // set back, which must not prolong the recovery.
        return wall.milliseconds < end
            ? end - wall.milliseconds <= Self.clockTolerance.wholeMilliseconds
            : wall.milliseconds - end < time.wholeMilliseconds
    }
}

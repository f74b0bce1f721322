package import GridDeterminism
import GridVersioning
private import Synchronization

/// Notices that the process has stood still, before any request is served that has waited meanwhile; all threads share it.
///
/// Others may have taken its place as primary. An edit of its outdated copy would get a new stamp and undo what they did, a
/// deletion too. So after a stall every slot is in doubt; see ``PrimaryState``.
///
/// It goes by the wall clock, because the monotonic one stands still with a suspended machine.
package final class StallWatch: Sendable {
    /// Timers are too coarse to tell a shorter stall.
    private static let leastStall = Duration.milliseconds(12)
    /// For how long after a stall a member that cannot be asked is taken to have closed its connection, and not to be gone.
    private static let reconnectionTime = Duration.milliseconds(500)

    private let primaryState: PrimaryState
    private let clock: HybridLogicalClock
    /// From when on the time is noted again, in milliseconds.
    private let nextNote = Atomic(UInt64.max)
    /// In milliseconds.
    private let shortestStall = Atomic<UInt64>(0)
    private let recoveryEnd = Atomic<UInt64>(0)

    init(_ primaryState: PrimaryState, _ clock: HybridLogicalClock) {
        self.primaryState = primaryState
        self.clock = clock
    }

    /// Begins to watch; returns at which interval the driver has to call ``noteRunning(at:)`` from now on.
    @discardableResult
    package func begin(for configuration: DataPlaneConfiguration, at wall: WallTime) -> Duration {
        // A little less than others wait for a silent primary.
        let stall = max(configuration.silenceLimit, Self.leastStall)
        shortestStall.store(stall.wholeMilliseconds, ordering: .relaxed)
        nextNote.store((wall + stall / 6).milliseconds, ordering: .releasing)
        return stall / 3
    }

    /// Whether a thread has to call ``noteRunning(at:)`` before it acts by the time `wall`.
    package func isDue(at wall: WallTime) -> Bool { wall.milliseconds >= nextNote.load(ordering: .acquiring) }

    /// The process runs at the time `wall`.
    package func noteRunning(at wall: WallTime) {
        let (next, stall) = (nextNote.load(ordering: .acquiring), shortestStall.load(ordering: .relaxed))
        // A clock that was set back would otherwise hide every stall until it has caught up.
        let isSetBack = next != .max && wall.milliseconds + stall / 2 < next
        guard wall.milliseconds >= next || isSetBack else { return }
        if !isSetBack, wall.milliseconds - next >= stall - stall / 6, primaryState.hasRivals {
            recoveryEnd.store((wall + Self.reconnectionTime).milliseconds, ordering: .releasing)
            primaryState.doubt(nil, at: clock.stamp(at: wall))
        }
        // Only now, so that no other thread gets past before the doubt.
        nextNote.store(wall.milliseconds + stall / 6, ordering: .releasing)
    }

    /// Whether a stall has just ended.
    func isRecovering(at wall: WallTime) -> Bool {
        let end = recoveryEnd.load(ordering: .acquiring)
        // A clock that is set back must not prolong it.
        return wall.milliseconds < end && end <= (wall + Self.reconnectionTime * 2).milliseconds
    }
}

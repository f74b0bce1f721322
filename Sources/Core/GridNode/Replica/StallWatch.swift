package import GridDeterminism
import GridVersioning
private import Synchronization

/// Notices that the process has stood still, before any request is served that has waited meanwhile; all threads share it.
///
/// Others may have taken its place as primary. An edit of its outdated copy would get a new stamp and undo what they did, a
/// deletion too. So after a stall every slot is in doubt; see ``Primacy``.
package final class StallWatch: Sendable {
    /// A little less than others wait for a silent primary by default.
    private static let shortestStall = Duration.milliseconds(300)
    private static let resolution = Duration.milliseconds(50)
    /// For how long after a stall a member that cannot be asked is taken to have closed its connection, and not to be gone.
    private static let reconnectionTime = Duration.milliseconds(500)

    private let primacy: Primacy
    private let clock: HybridLogicalClock
    /// From when on the time is noted again, in milliseconds.
    private let nextNote = Atomic(UInt64.max)
    private let recoveryEnd = Atomic<UInt64>(0)

    init(_ primacy: Primacy, _ clock: HybridLogicalClock) {
        self.primacy = primacy
        self.clock = clock
    }

    /// From now on the driver calls ``noteRunning(at:)`` at least every 200 ms.
    package func begin(at wall: WallTime) {
        nextNote.store((wall + Self.resolution).milliseconds, ordering: .releasing)
    }

    /// A thread is about to act by the time `wall`.
    package func noteRunning(at wall: WallTime) {
        let next = nextNote.load(ordering: .acquiring)
        guard wall.milliseconds >= next else { return }
        if wall >= WallTime(milliseconds: next) - Self.resolution + Self.shortestStall, primacy.hasRivals {
            recoveryEnd.store((wall + Self.reconnectionTime).milliseconds, ordering: .releasing)
            primacy.doubt(nil, at: clock.stamp(at: wall))
        }
        // Only now, so that no other thread gets past before the doubt.
        begin(at: wall)
    }

    /// Whether a stall has just ended.
    func isRecovering(at wall: WallTime) -> Bool {
        let end = recoveryEnd.load(ordering: .acquiring)
        // A clock that is set back must not prolong it.
        return wall.milliseconds < end && end <= (wall + Self.reconnectionTime * 2).milliseconds
    }
}

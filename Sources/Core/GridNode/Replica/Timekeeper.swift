private import GridCollections
package import GridDeterminism
import GridVersioning

/// Makes a node's stamps follow its ``SteadyWallClock``; all threads share it.
package final class Timekeeper: Sendable {
    private let clock: HybridLogicalClock
    private let primaryState: PrimaryState
    private let steady = Locked(SteadyWallClock())

    init(_ clock: HybridLogicalClock, _ primaryState: PrimaryState) {
        self.clock = clock
        self.primaryState = primaryState
    }

    /// Advances the limit for timestamps to the trusted wall clock time, and returns that time.
    func follow(at now: Moment, isAlone: Bool) -> WallTime {
        let (wall, hasSkipped) = steady.withLock { steady in
            let skipped = steady.skippedTime
            let wall = steady.reading(at: now, stamped: clock.latest.wall, isAlone: isAlone)
            clock.limit(to: steady.stampLimit)
            return (wall, steady.skippedTime > skipped)
        }
        // The stall watch raised its doubt with a timestamp from before the suspend, which an old response to a replica query can
        // exceed. So raise the doubt again with a current one.
        if hasSkipped, primaryState.hasRivals { primaryState.doubt(nil, at: clock.stamp(at: wall)) }
        return wall
    }

    /// Records the operating system's total of the time suspended since boot.
    package func noteSuspension(total: Duration, at now: Moment) {
        guard steady.withLock({ $0.noteSuspension(total: total) }) else { return }
        _ = follow(at: now, isAlone: false)
    }

    /// The monotonic clock plus the time that it has missed, as far as ``follow(at:isAlone:)`` has accepted that.
    func continuousTime(at now: Instant) -> Instant { now + steady.withLock { $0.skippedTime } }

    /// What other members are told of this node's clock.
    func announcement(at now: Moment) -> HybridTimestamp {
        let wall = steady.withLock { $0.announcement(at: now) }
        return max(clock.latest, HybridTimestamp(wall: wall, counter: 0))
    }
}

import GridDeterminism

/// A wall clock that ignores unconfirmed jumps ahead, for irreversible steps such as stamping a write or expiring a value.
///
/// A clock that is set ahead by mistake is often corrected a moment later. So a jump ahead counts only when the timestamps of
/// other members show the same jump. A node that is alone accepts a jump once it has lasted for `minimumJumpDuration`. Until then, time
/// advances by the monotonic clock.
///
/// A machine that wakes from a suspend sees the same jump, because its monotonic clock stood still. That jump counts at once if
/// the operating system reports the suspend. A hypervisor can stop a machine without a report, and then only the timestamps of
/// other members confirm it.
///
/// Reads, TTLs and leases follow the wall clock at once, since ending them early does no lasting harm.
struct SteadyWallClock: Sendable {
    /// How far the two clocks may differ from one reading to the next.
    private static let tolerance = Duration.seconds(1)
    /// How long a jump must last before the node announces it to others or, if it is alone, accepts it.
    private static let minimumJumpDuration = Duration.seconds(60)
    /// The shorter wait for a clock that was already ahead when this node joined, because the others may be wrong.
    private static let minimumJumpDurationAtStart = Duration.seconds(3)

    /// The last accepted reading.
    private var base: Moment?
    private var jumpedAt: Instant?
    private var wasConfirmed = false
    /// For how long the machine has been suspended in all, by the latest report.
    private var totalSuspension: Duration?
    /// The part of `totalSuspension` that no reading has accounted for yet.
    private var newSuspension = Duration.zero
    /// The ``stampLimit`` at the last accepted reading; timestamps up to it may be this node's own, and confirm nothing.
    private var ownLimit: WallTime?
    /// The accepted time that the monotonic clock has not counted.
    private(set) var skippedTime = Duration.zero
    /// Up to which time writes may be stamped until the next reading.
    private(set) var stampLimit = WallTime.maximum

    /// The trusted wall clock time at `now`.
    ///
    /// `stamped` is the time of the latest timestamp known here. Before the first reading it can only come from other members.
    mutating func reading(at now: Moment, stamped: WallTime, isAlone: Bool) -> WallTime {
        if base == nil, stamped.milliseconds > 0 { base = Moment(instant: now.instant, wall: stamped) }
        let expected = expectedTime(at: now)
        // Until a jump is noticed, this node stamps at its limit; the counter of such stamps may overflow a little.
        let isOwn = ownLimit.map { stamped <= $0 + .milliseconds(10) } ?? false
        let proven = max(expected + newSuspension, isOwn ? expected : stamped)
        newSuspension = .zero
        let isConfirmed = now.wall <= proven + Self.tolerance || isAlone && hasJumpLasted(at: now.instant)
        // Even if the wall clock is wrong after a suspend and is never confirmed, the proven time has passed.
        let latest = isConfirmed ? now.wall : proven
        let hasSkipped = latest > expected + Self.tolerance
        if hasSkipped { skippedTime += latest.elapsed(since: expected) }
        guard isConfirmed else {
            if hasSkipped { base = Moment(instant: now.instant, wall: proven) }
            jumpedAt = jumpedAt ?? now.instant
            stampLimit = hasSkipped ? proven : expected
            return stampLimit
        }
        (jumpedAt, base, wasConfirmed) = (nil, now, true)
        stampLimit = now.wall + Self.tolerance
        ownLimit = stampLimit
        return now.wall
    }

    /// Records the operating system's total of the time suspended since boot; returns whether a reading is due.
    mutating func noteSuspension(total: Duration) -> Bool {
        let known = totalSuspension ?? total
        totalSuspension = max(known, total)
        newSuspension += max(.zero, total - known)
        // The first reading has to wait until the node has joined.
        return base != nil && newSuspension > Self.tolerance / 2
    }

    /// The time to announce to other members; it includes a lasting jump, so that those with the same jump can confirm it.
    func announcement(at now: Moment) -> WallTime {
        let minimumJumpDuration = wasConfirmed ? Self.minimumJumpDuration : Self.minimumJumpDurationAtStart
        return jumpedAt.map { now.instant < $0 + minimumJumpDuration } ?? false
            ? expectedTime(at: now) : now.wall
    }

    private func expectedTime(at now: Moment) -> WallTime {
        base.map { $0.wall + now.instant.elapsed(since: $0.instant) } ?? now.wall
    }

    private func hasJumpLasted(at now: Instant) -> Bool {
        jumpedAt.map { now.elapsed(since: $0) >= Self.minimumJumpDuration } ?? false
    }
}

import GridDeterminism

/// The wall clock for what cannot be taken back, such as stamping a write or dropping a value that has expired.
///
/// A clock that is set ahead by mistake is often right again a moment later. So a jump ahead counts only when stamps of others show
/// that they have made it, too. A node that is alone believes it when the clock has kept to it for a while. Until then time goes on as
/// the monotonic clock says.
///
/// A machine that wakes from a suspend sees the same jump, because its monotonic clock stood still. That counts at once if the operating
/// system reports the suspend. A hypervisor can stop a machine unnoticed, and then only the stamps of others tell.
struct SteadyWallClock: Sendable {
    /// How far the two clocks may differ from one reading to the next.
    private static let tolerance = Duration.seconds(1)
    /// For how long a jump must last before others are told of it, and before a node that is alone believes it.
    private static let patience = Duration.seconds(60)
    /// The same for a clock that was ahead of the cluster when this node joined: the others may be the ones who are wrong.
    private static let patienceAtStart = Duration.seconds(3)

    /// The last reading that was believed.
    private var base: Moment?
    private var jumpedAt: Instant?
    private var wasConfirmed = false
    /// For how long the machine has been suspended in all, by the latest report.
    private var totalSuspension: Duration?
    /// The part of that which no reading has accounted for.
    private var newSuspension = Duration.zero
    /// The ``stampLimit`` when the wall clock was last believed; stamps up to there may be this node's own.
    private var ownLimit: WallTime?
    /// How much time is believed to have passed that the monotonic clock has not counted.
    private(set) var skippedTime = Duration.zero
    /// Up to which time writes may be stamped until the next reading.
    private(set) var stampLimit = WallTime.maximum

    /// What time it is at `now`.
    ///
    /// `stamped`: the time of the latest stamp that is known here. Before the first reading only others can have given one.
    mutating func reading(at now: Moment, stamped: WallTime, isAlone: Bool) -> WallTime {
        if base == nil, stamped.milliseconds > 0 { base = Moment(instant: now.instant, wall: stamped) }
        let expected = expectedTime(at: now)
        // Until a jump is noticed, this node stamps at its limit; the counter of such stamps may overflow a little.
        let isOwn = ownLimit.map { stamped <= $0 + .milliseconds(10) } ?? false
        let proven = max(expected + newSuspension, isOwn ? expected : stamped)
        newSuspension = .zero
        let isConfirmed = now.wall <= proven + Self.tolerance || isAlone && hasJumpLasted(at: now.instant)
        // A wall clock that wakes up wrong is never confirmed, and yet the time that is proven has passed.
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

    /// The operating system says for how long the machine has been suspended since it started; returns whether a reading is due.
    mutating func noteSuspension(total: Duration) -> Bool {
        let known = totalSuspension ?? total
        totalSuspension = max(known, total)
        newSuspension += max(.zero, total - known)
        // The first reading has to wait until the node takes part.
        return base != nil && newSuspension > Self.tolerance / 2
    }

    /// What others are told: a jump that lasts, too, so that those who have made it as well can confirm it.
    func announcement(at now: Moment) -> WallTime {
        let patience = wasConfirmed ? Self.patience : Self.patienceAtStart
        return jumpedAt.map { now.instant < $0 + patience } ?? false ? expectedTime(at: now) : now.wall
    }

    private func expectedTime(at now: Moment) -> WallTime {
        base.map { $0.wall + now.instant.elapsed(since: $0.instant) } ?? now.wall
    }

    private func hasJumpLasted(at now: Instant) -> Bool {
        jumpedAt.map { now.elapsed(since: $0) >= Self.patience } ?? false
    }
}

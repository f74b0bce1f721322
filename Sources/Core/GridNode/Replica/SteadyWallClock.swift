import GridDeterminism

/// The wall clock for what cannot be taken back, such as stamping a write or dropping a value that has expired.
///
/// A clock that is set ahead by mistake is often right again a moment later. So a jump ahead counts only when stamps of others show
/// that they have made it, too. A node that is alone believes it when the clock has kept to it for a while. Until then time goes on as
/// the monotonic clock says.
struct SteadyWallClock: Sendable {
    /// How far the two clocks may differ from one reading to the next.
    private static let tolerance = Duration.seconds(1)
    /// For how long a jump must last before others are told of it, and before a node that is alone believes it.
    private static let patience = Duration.seconds(60)

    /// The last reading that was believed.
    private var base: Moment?
    private var jumpedAt: Instant?
    /// Up to which time writes may be stamped until the next reading.
    private(set) var stampLimit = WallTime.maximum

    /// What time it is at `now`.
    ///
    /// `stamped`: the time of the latest stamp that is known here. Before the first reading only others can have given one.
    mutating func reading(at now: Moment, stamped: WallTime, isAlone: Bool) -> WallTime {
        if base == nil, stamped.milliseconds > 0 { base = Moment(instant: now.instant, wall: stamped) }
        let expected = expectedTime(at: now)
        let isConfirmed = now.wall <= max(expected, stamped) + Self.tolerance
        guard isConfirmed || isAlone && hasJumpLasted(at: now.instant) else {
            jumpedAt = jumpedAt ?? now.instant
            stampLimit = expected
            return expected
        }
        jumpedAt = nil
        base = now
        stampLimit = now.wall + Self.tolerance
        return now.wall
    }

    /// What others are told: a jump that lasts, too, so that those who have made it as well can confirm it.
    func announcement(at now: Moment) -> WallTime {
        jumpedAt == nil || hasJumpLasted(at: now.instant) ? now.wall : expectedTime(at: now)
    }

    private func expectedTime(at now: Moment) -> WallTime {
        base.map { $0.wall + now.instant.elapsed(since: $0.instant) } ?? now.wall
    }

    private func hasJumpLasted(at now: Instant) -> Bool {
        jumpedAt.map { now.elapsed(since: $0) >= Self.patience } ?? false
    }
}

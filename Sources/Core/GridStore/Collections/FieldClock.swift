import GridDeterminism

/// The time by which a shard hides the expired fields of hashes from clients.
///
/// It follows the wall clock at once, as the expiry of keys does. That is harmless even if the clock is wrong, because only the
/// ``FieldExpirySweep`` removes fields, by the trusted time.
///
/// Threads read the wall clock before they take the lock. Once one of them has found a field expired, another must not serve or renew
/// it, so this clock does not go back by small amounts.
struct FieldClock {
    /// A reading that is further behind comes from a clock that was set back, and not from a thread that was delayed.
    private static var longestDelay: Duration { .milliseconds(500) }

    private var latest = WallTime(milliseconds: 0)

    mutating func time(at now: WallTime) -> WallTime {
        if now > latest || now + Self.longestDelay < latest { latest = now }
        return latest
    }

    /// Whether `expiry` has been reached, for a caller that can only compare times with its wall clock.
    mutating func hasReached(_ expiry: WallTime, _ hasPassed: (WallTime) -> Bool) -> Bool {
        guard hasPassed(expiry) else { return expiry <= latest && hasPassed(latest - Self.longestDelay) }
        if !hasPassed(expiry + Self.longestDelay) { latest = max(latest, expiry) }
        return true
    }
}

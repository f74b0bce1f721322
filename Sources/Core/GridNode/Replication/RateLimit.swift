import GridDeterminism

/// Lets so many things happen in a second, and those of a `burst` at once after a quiet time.
///
/// The "token bucket" of the literature. What costs more than there is may happen all the same, and is paid for later.
struct RateLimit: Sendable {
    /// How many things may happen in a second; none if it is zero.
    let countPerSecond: Int
    /// Nanoseconds that have been saved up, each good for a part of one thing; below zero for what is owed.
    private var credit: Int64
    private let maximumCredit: Int64
    private var updatedAt = Instant.zero

    init(countPerSecond: Int, burst: Duration = .seconds(1)) {
        precondition(countPerSecond >= 0, "\(countPerSecond) a second")
        self.countPerSecond = countPerSecond
        maximumCredit = Int64(burst.wholeNanoseconds)
        credit = maximumCredit
    }

    /// How long nothing may happen; `nil` if something may happen now.
    mutating func pause(at now: Instant) -> Duration? {
        guard countPerSecond > 0 else { return .seconds(86_400) }
        let elapsed = min(now.elapsed(since: updatedAt), .seconds(3_600)).wholeNanoseconds
        credit = min(maximumCredit, credit + Int64(elapsed))
        updatedAt = max(updatedAt, now)
        return credit > 0 ? nil : .nanoseconds(1 - credit)
    }

    /// So many things have happened.
    mutating func spend(_ count: Int) {
        let (high, low) = UInt64(count).multipliedFullWidth(by: 1_000_000_000)
        let cost = UInt64(max(1, countPerSecond)).dividingFullWidth((high, low)).quotient
        credit -= Int64(min(cost, 3_600_000_000_000))
    }

    /// So many things have happened just now; returns how long nothing may happen because of that.
    mutating func pause(afterSpending count: Int, at now: Instant) -> Duration? {
        _ = pause(at: now)
        spend(count)
        return pause(at: now)
    }

    /// Returns whether one more thing may happen now, and counts it.
    mutating func take(at now: Instant) -> Bool {
        guard pause(at: now) == nil else { return false }
        spend(1)
        return true
    }
}

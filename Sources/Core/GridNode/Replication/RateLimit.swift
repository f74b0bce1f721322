import GridDeterminism

/// A token bucket: it allows a number of units per second, and saves up those of a `burst` during a quiet time.
///
/// A caller may spend more than is saved up. The debt then lengthens the next pause.
struct RateLimit: Sendable {
    /// How many units are allowed per second; zero allows none.
    let countPerSecond: Int
    /// The saved-up allowance, as nanoseconds at the rate; negative for a debt.
    private var credit: Int64
    private let maximumCredit: Int64
    private var updatedAt = Instant.zero

    init(countPerSecond: Int, burst: Duration = .seconds(1)) {
        precondition(countPerSecond >= 0, "\(countPerSecond) a second")
        self.countPerSecond = countPerSecond
        maximumCredit = Int64(burst.wholeNanoseconds)
        credit = maximumCredit
    }

    /// How long the caller has to wait; `nil` if it may proceed now.
    mutating func pause(at now: Instant) -> Duration? {
        guard countPerSecond > 0 else { return .seconds(86_400) }
        let elapsed = min(now.elapsed(since: updatedAt), .seconds(3_600)).wholeNanoseconds
        credit = min(maximumCredit, credit + Int64(elapsed))
        updatedAt = max(updatedAt, now)
        return credit > 0 ? nil : .nanoseconds(1 - credit)
    }

    /// Uses up `count` units.
    mutating func spend(_ count: Int) {
        let (high, low) = UInt64(count).multipliedFullWidth(by: 1_000_000_000)
        let cost = UInt64(max(1, countPerSecond)).dividingFullWidth((high, low)).quotient
        credit -= Int64(min(cost, 3_600_000_000_000))
    }

    /// Uses up `count` units at `now`, and returns how long the caller has to wait as a result.
    mutating func pause(afterSpending count: Int, at now: Instant) -> Duration? {
        _ = pause(at: now)
        spend(count)
        return pause(at: now)
    }

    /// Uses up one unit if that is allowed now; returns whether it was.
    mutating func take(at now: Instant) -> Bool {
        guard pause(at: now) == nil else { return false }
        spend(1)
        return true
    }
}

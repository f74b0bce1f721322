/// Why a ``CacheRateLimiter`` could not decide; nothing was counted.
@nonexhaustive
public enum CacheRateLimiterError: Error, Hashable, Sendable {
    /// The limit is below 1 or above a billion.
    case invalidLimit(Int)
    /// The period is shorter than a second or longer than a year.
    case invalidPeriod(Duration)
    /// The cost is below 1, or above the limit and so would never be allowed.
    case invalidCost(Int, limit: Int)
}

extension CacheRateLimiterError: CustomStringConvertible {
    /// What is wrong, and the range that is allowed.
    public var description: String {
        switch self {
        case .invalidLimit(let limit):
            "a rate limit must be between 1 and a billion, not \(limit); count in larger units if you need more"
        case .invalidPeriod(let period):
            "the period of a rate limit must be between a second and a year, not \(period)"
        case .invalidCost(let cost, let limit):
            "the cost must be between 1 and the limit of \(limit), not \(cost)"
        }
    }
}

private import GridCollections
internal import GridDeterminism

/// Allows each key a number of permits per window, in the whole cluster; see <doc:LocksAndRateLimits>.
///
///     let logins = cache.rateLimiter("logins", limit: 5, per: .seconds(60))
///     let decision = try await logins.acquire(userID)
///     guard decision.isAllowed else { throw TooManyRequests(retryAfter: decision.retryAfter) }
///
/// A window begins with the first request of a key and lasts for the period, so twice the limit can pass around its end. A
/// decision is one atomic step at the key's primary, however many callers contend, and a refused request takes nothing.
///
/// A crash of the primary loses the increments that it has not replicated yet. If clocks differ, a window and `retryAfter` are
/// longer or shorter by the offset. The counter is the entry `%rate:LENGTH:NAME:KEY`, where `LENGTH` is the length of the
/// limiter's name in bytes.
///
/// **During a partition each side allows the limit, and a counter that a full cache evicts begins a new window.**
public struct CacheRateLimiter: Sendable {
    /// The answer to one request.
    public struct Decision: Hashable, Sendable {
        /// Whether the permits were granted.
        public let isAllowed: Bool
        /// How many permits are left in the window.
        public let remaining: Int
        /// The time until the next window if the request was refused, and zero otherwise.
        public let retryAfter: Duration
    }

    /// How many permits a key has per window.
    public let limit: Int
    /// How long a window lasts.
    public let period: Duration

    private let cache: GridCache
    private let prefix: [UInt8]

    init(of cache: GridCache, name: String, limit: Int, period: Duration) {
        self.cache = cache
        self.limit = limit
        self.period = period
        // The length ends the name, so that no two limiters share a key.
        prefix = Array("%rate:\(name.utf8.count):\(name):".utf8)
    }

    /// Takes `cost` permits of `key` if so many are left; it does not wait for any.
    ///
    /// - Throws: ``CacheRateLimiterError``, and ``GridCacheError`` when the owners cannot be asked; after a timeout the
    ///   permits may have been taken.
    public func acquire(_ key: some CacheKey, cost: Int = 1) async throws -> Decision {
        try check(cost: cost)
        let name = prefix + key.withKeyBytes { [UInt8](copying: $0) }
        let counter = PermitCounter(cache: cache, key: name, limit: Int64(limit), period: period)
        let outcome = try await counter.take(Int64(cost))
        let remaining = limit - min(max(Int(outcome.count), 0), limit)
        guard !outcome.isGranted else {
            return Decision(isAllowed: true, remaining: remaining, retryAfter: .zero)
        }
        let rest = outcome.windowEnd?.elapsed(since: cache.wall) ?? period
        return Decision(isAllowed: false, remaining: remaining, retryAfter: max(rest, .milliseconds(1)))
    }

    private func check(cost: Int) throws(CacheRateLimiterError) {
        guard (1...1_000_000_000).contains(limit) else { throw .invalidLimit(limit) }
        // A shorter window could be over before it reaches a primary whose clock is ahead.
        guard (Duration.seconds(1)...Duration.seconds(366 * 86_400)).contains(period) else {
            throw .invalidPeriod(period)
        }
        guard (1...limit).contains(cost) else { throw .invalidCost(cost, limit: limit) }
    }
}

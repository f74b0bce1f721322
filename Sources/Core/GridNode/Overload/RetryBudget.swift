import GridDeterminism

/// Limits the hedges and retries of a data plane to a tenth of its requests, so that they cannot keep a busy cluster overloaded.
///
/// A reserve lets a lightly loaded node hedge all its reads. An answer that nobody waits for is charged by its length, since a hedge
/// of a large value costs as much as many of small ones.
///
/// Source: Beyer et al., "Site Reliability Engineering" (2016), chapter 21, "Deciding to Retry".
struct RetryBudget: Sendable {
    private static let requestsPerRetry: UInt64 = 10
    private static let reserveCount = 256
    /// How often the reserve gains one retry without any requests.
    private static let refillNanoseconds: UInt64 = 10_000_000
    private static let wastedBytesPerRetry = 4 << 10

    /// How many retries are allowed; negative when the budget is overdrawn.
    private var balance = RetryBudget.reserveCount
    private var creditedRequestCount: UInt64 = 0
    private var refilledAt = Instant.zero

    /// Whether a retry is allowed; `requestCount` is the number of all requests that the plane has sent for users.
    mutating func allowsRetry(afterRequests requestCount: UInt64, at now: Instant) -> Bool {
        let earned = (requestCount - creditedRequestCount) / Self.requestsPerRetry
        let refilled = (max(now, refilledAt).nanoseconds - refilledAt.nanoseconds) / Self.refillNanoseconds
        creditedRequestCount += earned * Self.requestsPerRetry
        refilledAt = Instant(nanoseconds: refilledAt.nanoseconds + refilled * Self.refillNanoseconds)
        balance = min(balance + Int(earned + refilled), Self.reserveCount)
        return balance > 0
    }

    mutating func spend(retryCount: Int) { balance = max(balance - retryCount, -Self.reserveCount) }

    mutating func spend(wastedByteCount: Int) {
        spend(retryCount: wastedByteCount / Self.wastedBytesPerRetry)
    }
}

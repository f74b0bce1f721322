import GridDeterminism
import GridIdentity

/// Limits the hedges and retries of a data plane to a tenth of its requests, so that they cannot keep a busy cluster overloaded.
///
/// A reserve lets a lightly loaded node hedge all its reads. An answer that nobody waits for is charged by its length, since a hedge
/// of a large value costs as much as many of small ones. The members whose slowness causes the retries share the reserve as a
/// ``SharedLimit``, and are credited in turn, so a slow one does not stop the retries for the others.
///
/// Source: Beyer et al., "Site Reliability Engineering" (2016), chapter 21, "Deciding to Retry".
struct RetryBudget: Sendable {
    private static let requestsPerRetry: UInt64 = 10
    private static let reserveCount = 256
    /// How often the reserve gains one retry without any requests.
    private static let refillNanoseconds: UInt64 = 10_000_000
    private static let wastedBytesPerRetry = 4 << 10

    private var reserve = SharedLimit(Self.reserveCount)
    /// The retries that each member has caused and that have yet to be earned, in the order of their next credit.
    private var debts: [(member: NodeID?, count: Int)] = []
    private var creditedRequestCount: UInt64 = 0
    private var refilledAt = Instant.zero

    /// Whether a retry is allowed; `requestCount` is the number of all requests that the plane has sent for users.
    mutating func allowsRetry(causedBy member: NodeID?, afterRequests requestCount: UInt64, at now: Instant)
        -> Bool
    {
        let earned = (requestCount - creditedRequestCount) / Self.requestsPerRetry
        let refilled = (max(now, refilledAt).nanoseconds - refilledAt.nanoseconds) / Self.refillNanoseconds
        creditedRequestCount += earned * Self.requestsPerRetry
        refilledAt = Instant(nanoseconds: refilledAt.nanoseconds + refilled * Self.refillNanoseconds)
        credit(Int(earned + refilled))
        return reserve.hasRoom(forPeerHolding: debts.first { $0.member == member }?.count ?? 0)
    }

    /// A member can overdraw its part by another reserve.
    mutating func spend(retryCount: Int, causedBy member: NodeID?) {
        guard retryCount > 0 else { return }
        let index = debts.firstIndex { $0.member == member } ?? debts.count
        if index == debts.count { debts.append((member, 0)) }
        reserve.add(min(retryCount, 2 * Self.reserveCount - debts[index].count), to: &debts[index].count)
    }

    mutating func spend(wastedByteCount: Int, causedBy member: NodeID?) {
        spend(retryCount: wastedByteCount / Self.wastedBytesPerRetry, causedBy: member)
    }

    private mutating func credit(_ retryCount: Int) {
        var rest = retryCount
        while rest > 0, !debts.isEmpty {
            let share = max(rest / debts.count, 1)
            var debt = debts.removeFirst()
            let paid = min(share, debt.count)
            reserve.add(-paid, to: &debt.count)
            rest -= paid
            if debt.count > 0 { debts.append(debt) }
        }
    }
}

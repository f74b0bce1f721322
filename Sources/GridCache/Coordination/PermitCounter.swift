private import GridCollections
internal import GridDeterminism
private import GridReplication

/// The entry that counts the permits which one key of a rate limiter was granted in its current window.
struct PermitCounter {
    /// The result of one request.
    struct Outcome {
        let isGranted: Bool
        /// The permits granted so far, with those of this request.
        let count: Int64
        /// `nil` when the request has begun the window.
        let windowEnd: WallTime?
    }

    let cache: GridCache
    let key: [UInt8]
    let limit: Int64
    let period: Duration

    /// Adds `cost` unless the count would exceed the limit.
    func take(_ cost: Int64) async throws(GridCacheError) -> Outcome {
        let update = EntryUpdate(
            key: key, condition: .ifAtMost(limit - cost), value: .edit(.add(cost)),
            expiry: .keepOrBegin(at: cache.wall + period), reportsPrevious: true)
        return try outcome(of: await cache.decide(update, .one))
    }

    private func outcome(of result: UpdateResult) throws(GridCacheError) -> Outcome {
        if case .number(let sum) = result.edit {
            return Outcome(isGranted: true, count: sum, windowEnd: result.previous?.expiry)
        }
        guard let held = result.previous else { throw .notAnInteger }
        return try refusal(by: held)
    }

    private func refusal(by held: FoundEntry) throws(GridCacheError) -> Outcome {
        let digits = held.value
        guard let count = Int64(decimal: digits.span) else { throw .notAnInteger }
        return Outcome(isGranted: false, count: count, windowEnd: held.expiry)
    }
}

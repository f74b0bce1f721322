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

    /// A refund is retried only after another write of the counter, and callers that find it full do not write.
    private static let maximumRefundAttemptCount = 1_000

    let cache: GridCache
    let key: [UInt8]
    let limit: Int64
    let period: Duration

    /// Adds `cost` unless the count would exceed the limit.
    func take(_ cost: Int64) async throws(GridCacheError) -> Outcome {
        do {
            return try outcome(of: await add(cost, if: .ifAtMost(limit - cost)))
        } catch {
            guard case .needsUpgrade = error else { throw error }
            return try await takeAtOlderPrimary(cost)
        }
    }

    /// A primary of release 0.3.0 or earlier cannot check the limit: this reads, adds, and refunds an overshoot.
    ///
    /// A compare-and-swap would never overshoot, but it starves on a busy counter, which older members increment unconditionally.
    private func takeAtOlderPrimary(_ cost: Int64) async throws(GridCacheError) -> Outcome {
        if let held = try await cache.fetch(.orderedRead(key: key)) {
            let refusal = try refusal(by: held)
            guard refusal.count <= limit - cost else { return refusal }
        }
        let result = try await add(cost, if: .always)
        let granted = try outcome(of: result)
        guard granted.count > limit, var version = result.version else { return granted }
        for _ in 0..<Self.maximumRefundAttemptCount {
            // Ignore a failed refund: the request is refused either way, and an error would suggest that nothing was counted.
            guard let refund = try? await add(-cost, if: .ifVersion(version)), !refund.isApplied,
                let held = refund.previous, held.expiry == granted.windowEnd
            else { break }
            version = held.version
        }
        return Outcome(isGranted: false, count: granted.count - cost, windowEnd: granted.windowEnd)
    }

    private func add(_ amount: Int64, if condition: EntryUpdate.Condition) async throws(GridCacheError)
        -> UpdateResult
    {
        let update = EntryUpdate(
            key: key, condition: condition, value: .edit(.add(amount)),
            expiry: .keepOrBegin(at: cache.wall + period), reportsPrevious: true)
        return try await cache.decide(update, .one)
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

extension GridCache {
    /// Runs `body` under the cluster-wide lock `name`, which is renewed meanwhile; see <doc:LocksAndRateLimits>.
    ///
    /// `body` gets a fencing token that is greater than that of every earlier holder, and is cancelled when the lock is lost.
    /// Its reads see what earlier holders wrote. The lock of a crashed holder is free after `leaseDuration`. It is not reentrant.
    /// A closure that is written in an actor runs on that actor, and may use its state.
    ///
    /// **A partition can give each side a holder, and a full cache can evict the lock.** Where two holders would do harm, have
    /// the guarded resource refuse a token below the greatest that it has seen.
    ///
    /// - Returns: what `body` returns, also if the member is shut down meanwhile.
    /// - Throws: what `body` throws, ``CacheLockError``, `CancellationError`, and ``GridCacheError``.
    public func withLock<Output: Sendable>(
        _ name: String, leaseDuration: Duration = .seconds(10),
        waitingAtMost timeout: Duration = .seconds(30),
        @_inheritActorContext _ body: @Sendable (_ fencingToken: Int64) async throws -> Output
    ) async throws -> Output {
        let entry = try LockEntry(name, of: self, lasting: leaseDuration)
        let timeout = min(max(timeout, .zero), .seconds(365 * 86_400))
        return try await lockQueues.held.waits.withWait(of: timeout, on: host, afterShutdown: false) {
            try await LockWaiter(for: entry, atMost: timeout, within: $0).run(body)
        }
    }

    /// The limiter `name`, which allows each key `limit` permits per `period` in the whole cluster.
    public func rateLimiter(_ name: String, limit: Int, per period: Duration) -> CacheRateLimiter {
        CacheRateLimiter(of: self, name: name, limit: limit, period: period)
    }
}

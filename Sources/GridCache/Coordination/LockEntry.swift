internal import GridDeterminism
internal import GridNode
internal import GridReplication
internal import GridVersioning

/// One caller's access to the cache entry that represents a lock.
///
/// The value identifies the caller. So the caller recognises its own lock after a write of unknown outcome, and never changes the
/// lock of another.
struct LockEntry: Sendable {
    /// One write of the entry.
    struct Grant: Sendable {
        let version: Version
        /// When the write was requested; the lease counts from this time, which is before the primary executed it.
        let askedAt: WallTime

        /// The write's timestamp, which increases even if the entry was lost, because the primary's hybrid clock never goes back.
        var fencingToken: Int64 { Int64(clamping: version.timestamp.packed) }
    }

    private static let maximumAttemptCount = 3

    let cache: GridCache
    let name: String
    /// The key `%lock:NAME`; no namespace has such a key, because it would encode the percent sign.
    let key: [UInt8]
    let leaseDuration: Duration

    private let holder: [UInt8]

    init(_ name: String, of cache: GridCache, lasting leaseDuration: Duration) throws(CacheLockError) {
        guard (Duration.seconds(1)...Duration.seconds(86_400)).contains(leaseDuration) else {
            throw .invalidLeaseDuration(leaseDuration)
        }
        self.cache = cache
        self.name = name
        self.leaseDuration = leaseDuration
        key = Array("%lock:\(name)".utf8)
        holder = Array("\(cache.memberName) \(cache.replica.clock.stamp(at: cache.wall))".utf8)
    }

    /// Returns `nil` when another caller holds the lock.
    func claim(within limit: CallLimit) async throws(GridCacheError) -> Grant? {
        try await change(.store(holder), if: .ifAbsent, within: limit)
    }

    /// Returns `nil` when the lock is no longer this caller's.
    func renew(_ grant: Grant) async throws(GridCacheError) -> Grant? {
        try await change(.keep, if: .ifVersion(grant.version), within: CallLimit(ignoresCancellation: true))
    }

    /// Returns whether the lock was still this caller's; `grant` need not be the latest.
    ///
    /// Without an answer it returns `nil`, and the release goes on in the background.
    func release(_ grant: Grant) async -> Bool? {
        // A cancelled caller waits briefly too, so that the lock is usually free when its call returns.
        let limit =
            CallLimit.isCancelled
            ? CallLimit(deadline: cache.now + cache.sender.graceTime, ignoresCancellation: true) : CallLimit()
        do {
            return try await change(.delete, if: .ifVersion(grant.version), within: limit) != nil
        } catch {
            abandon()
            return nil
        }
    }

    /// Releases the lock in the background, if it is or becomes this caller's.
    func abandon() {
        cache.leftovers.add(for: key, lasting: leaseDuration, at: cache) { [key, holder] held, _ in
            held.value == holder
                ? EntryUpdate(key: key, condition: .ifVersion(held.version), value: .delete) : nil
        }
    }

    /// How long the lock stays taken unless it is renewed; `nil` when it is free.
    ///
    /// After this call, the primary notifies the ``GridNode/KeyWaits`` of this member of the next change.
    func remainingTime(within limit: CallLimit) async throws(GridCacheError) -> Duration? {
        let held = try await cache.decide(LeaseClaim.look(at: key), .one, within: limit).previous
        return held.map { ($0.expiry ?? .maximum).elapsed(since: cache.wall) }
    }

    /// How long it is until `duration` has passed since `grant` was asked for.
    func time(until duration: Duration, after grant: Grant) -> Duration {
        max(duration - cache.wall.elapsed(since: grant.askedAt), .zero)
    }

    private func change(
        _ value: EntryUpdate.ValueChange, if condition: EntryUpdate.Condition, within limit: CallLimit
    )
        async throws(GridCacheError) -> Grant?
    {
        var update = EntryUpdate(key: key, condition: condition, value: value, reportsPrevious: true)
        for _ in 0..<Self.maximumAttemptCount {
            let now = cache.wall
            // The entry outlives the lease, also at a primary whose clock is ahead.
            if value != .delete {
                update.expiry = .at(now + leaseDuration + cache.options.maximumClockOffset)
            }
            // With a quorum, the lock survives the crash of its primary.
            let result = try await cache.decide(update, .quorum, within: limit)
            if let version = result.version { return Grant(version: version, askedAt: now) }
            guard let held = result.previous, held.value == holder else { return nil }
            update.condition = .ifVersion(held.version)
        }
        throw .contended(attemptCount: Self.maximumAttemptCount)
    }
}

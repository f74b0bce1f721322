internal import GridDeterminism
private import GridDriver
internal import GridNode
internal import GridReplication
internal import GridStore
private import GridVersioning

/// A lease from its grant to its end: it is renewed, and then filled, marked as failed or released.
struct HeldLease: Sendable {
    /// Makes an update for the lease as it is now; `nil` if none is due.
    ///
    /// ``Leftovers`` may call it on a thread of the node.
    private typealias Change = @Sendable (Lease, WallTime) -> EntryUpdate?

    /// How often the lease may change between two attempts at one update.
    private static let maximumAttemptCount = 8

    private(set) var lease: Lease

    private let entries: NamespaceEntries
    private let sharing: SchemaSharing

    private var cache: GridCache { entries.cache }

    /// `previous` is the entry that the claim has replaced.
    init(_ lease: Lease, over previous: FoundEntry?, of entries: NamespaceEntries) {
        self.lease = lease
        self.entries = entries
        sharing = SchemaSharing(version: entries.schemaVersion, previous: previous, at: entries.cache.replica)
        self.lease.failureCount = previous.flatMap { entries.seen($0).failedLoads?.count } ?? 0
        // If the caller passes no tags, the reloaded value keeps those of the old one.
        guard lease.label.tags == [entries.tag], let kept = lease.replaced?.parsedLabel?.tags else { return }
        self.lease.label.tags += kept.filter { $0 != entries.tag }.prefix(EntryLabel.maximumTagCount)
    }

    /// Returns the lease with a new end, if it is still held; the next renewal makes up for one that fails.
    func renewed() async -> HeldLease {
        var held = self
        let end = cache.wall + entries.options.leaseDuration
        _ = try? await held.apply { lease, _ in lease.isTakenOver ? nil : lease.renewal(until: end) }
        return held
    }

    /// Stores a result, even after a takeover; `share` is told whether the result is current, or a change may have overtaken it.
    ///
    /// - Returns: whether the cluster has answered.
    mutating func store(_ result: LoadResult, share: (_ isCurrent: Bool) -> Void) async -> Bool {
        entries.flights.remember(nil, for: lease.key, token: lease.token)
        if let tags = result.tags { lease.label.tags = tags }
        guard !cache.replica.tags.fences.mayCover(loaded: lease.label) else {
            entries.state.count(.overtakenLoad)
            share(false)
            await release()
            return true
        }
        do {
            let isApplied = try await end(by: filling(with: result))
            if !isApplied { entries.state.count(.overtakenLoad) }
            share(isApplied)
        } catch {
            entries.state.count(.storeFailure)
            guard (error as? GridCacheError)?.isOutage != true else {
                share(false)
                return false
            }
            entries.cache.loadEvents.notStored(in: entries.state.name, error)
            // Share before the release, which would make a waiter of this process load again.
            share(await isInForce())
            await release()
        }
        return true
    }

    /// Releases the lease after an error, with a backoff if enough loads have failed.
    mutating func fail(with error: any Error) async {
        // Do not keep a `CancellationError`: another caller would take it for its own cancellation.
        let isCancellation = error is CancellationError || (error as? GridCacheError)?.isCancellation == true
        entries.flights.remember(isCancellation ? nil : error, for: lease.key, token: lease.token)
        let retryAt = cache.wall + entries.options.backoff(afterFailureCount: lease.failureCount + 1)
        // The caller gets the loader's error in any case.
        _ = try? await end { [sharing] lease, wall in
            lease.isTakenOver ? nil : sharing.failure(of: lease, retryAt: retryAt, at: wall)
        }
    }

    private func filling(with result: LoadResult) throws -> Change {
        switch result.content {
        case .bytes(let value):
            let expiry = cache.expiryChange(result.expiry ?? entries.expiry, of: lease.key, mayBeStale: true)
            return { [sharing] in sharing.fill(of: $0, with: value, expiry: expiry, at: $1) }
        case .absence:
            // Without negative caching the absence ends in the past, so that even a member whose clock is behind does not serve
            // it.
            let end = entries.options.negativeTimeToLive.map { cache.wall + $0 } ?? cache.wall - .seconds(1)
            return { [sharing] in sharing.fill(of: $0, withAbsenceUntil: end, at: $1) }
        case .unstorable(_, let error):
            throw error
        }
    }

    /// If the release fails for good, the lease ends by itself.
    private mutating func release() async {
        _ = try? await end { lease, _ in lease.isTakenOver ? nil : lease.release }
    }

    private mutating func isInForce() async -> Bool {
        guard let result = try? await perform(LeaseClaim.look(at: lease.key), within: limit) else {
            return false
        }
        return result.previous?.version == lease.version || lease.follow(result.previous, at: cache.wall)
    }

    /// A caller waits for the store, so that its next read finds the value, but not for a silent cluster.
    private var limit: CallLimit {
        let time = min(entries.options.timeout / 4, cache.options.writeTimeout)
        return CallLimit(deadline: cache.now + time, ignoresCancellation: true)
    }

    /// Makes the last update of the lease; if the cluster does not answer, that goes on in the background.
    private mutating func end(by change: @escaping Change) async throws(GridCacheError) -> Bool {
        let (start, limit) = (cache.now, limit)
        do {
            return try await apply(within: limit, change)
        } catch {
            guard error.isOutage else { throw error }
            entries.note(error, for: lease.key, since: start, within: limit)
            cache.leftovers.add(for: lease.key, lasting: entries.options.leaseDuration, at: cache) {
                [lease] entry, wall in
                var lease = lease
                return entry.version == lease.version || lease.follow(entry, at: wall)
                    ? change(lease, wall) : nil
            }
            throw error
        }
    }

    /// Retries an update while the lease's token survives; returns whether it was applied.
    private mutating func apply(
        within limit: CallLimit = CallLimit(ignoresCancellation: true), _ change: Change
    )
        async throws(GridCacheError) -> Bool
    {
        for _ in 0..<Self.maximumAttemptCount {
            guard let update = change(lease, cache.wall) else { return false }
            var result = try await perform(update, within: limit)
            if let version = result.version {
                lease.version = version
                return true
            }
            if !update.reportsPrevious {
                result = try await perform(LeaseClaim.look(at: lease.key), within: limit)
            }
            guard lease.follow(result.previous, at: cache.wall) else { return false }
        }
        throw .contended(attemptCount: Self.maximumAttemptCount)
    }

    private func perform(_ update: EntryUpdate, within limit: CallLimit) async throws(GridCacheError)
        -> UpdateResult
    {
        let result: Result<UpdateResult, GridCacheError> = await RequestUrgency.$isUrgent.withValue(true) {
            do throws(GridCacheError) {
                return .success(try await cache.decide(update, entries.writeConcern, within: limit))
            } catch {
                // A collection has replaced the lease.
                return error == .notAString ? .success(UpdateResult()) : .failure(error)
            }
        }
        return try result.get()
    }
}

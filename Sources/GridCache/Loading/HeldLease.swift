internal import GridDeterminism
private import GridDriver
internal import GridNode
internal import GridReplication
internal import GridStore
private import GridVersioning

/// A lease from its grant to its end: it is renewed, and then filled, marked as failed or released.
struct HeldLease: Sendable {
    /// How often the lease may change between two attempts at one update.
    private static let maximumAttemptCount = 8

    private(set) var lease: Lease

    private let entries: NamespaceEntries

    private var cache: GridCache { entries.cache }

    init(_ lease: Lease, of entries: NamespaceEntries) {
        self.lease = lease
        self.entries = entries
        // If the caller passes no tags, the reloaded value keeps those of the old one.
        guard lease.label.tags == [entries.tag], let kept = lease.replaced?.parsedLabel?.tags else { return }
        self.lease.label.tags += kept.filter { $0 != entries.tag }.prefix(EntryLabel.maximumTagCount)
    }

    /// Returns the lease with a new end, if it is still held; the next renewal makes up for one that fails.
    func renewed() async -> HeldLease {
        var (held, end) = (self, cache.wall + entries.options.leaseDuration)
        _ = await held.apply(shouldRetry: false) { $0.isTakenOver ? nil : $0.renewal(until: end) }
        return held
    }

    /// Stores a result, even after a takeover; `share` is told whether the result is current, or a change has overtaken it.
    mutating func store(_ result: LoadResult, share: (_ isCurrent: Bool) -> Void) async {
        entries.state.flights.remember(nil, for: lease.key, token: lease.token)
        if let tags = result.tags { lease.label.tags = tags }
        guard !cache.replica.tags.fences.covers(lease.label) else {
            entries.state.count(.overtakenLoad)
            share(false)
            return await release()
        }
        guard let isApplied = await fill(with: result) else {
            entries.state.count(.storeFailure)
            // Share before the release, which would make a waiter of this process load again.
            share(await isInForce())
            return await release()
        }
        if !isApplied { entries.state.count(.overtakenLoad) }
        share(isApplied)
    }

    /// Releases the lease after an error, with a backoff if enough loads have failed.
    mutating func fail(with error: any Error) async {
        // Do not keep a `CancellationError`: another caller would take it for its own cancellation.
        entries.state.flights.remember(
            error is CancellationError ? nil : error, for: lease.key, token: lease.token)
        let retryAt = cache.wall + entries.options.backoff(afterFailureCount: lease.failureCount + 1)
        _ = await apply { $0.isTakenOver ? nil : $0.failure(retryAt: retryAt) }
    }

    private mutating func fill(with result: LoadResult) async -> Bool? {
        switch result.content {
        case .bytes(let value):
            let expiry = cache.expiryChange(result.expiry ?? entries.expiry, of: lease.key, mayBeStale: true)
            return await apply { [entries] in
                entries.sharedFill(of: $0, with: value, expiry: expiry)
                    ?? $0.fill(with: value, expiry: expiry)
            }
        case .absence:
            // Without negative caching the absence ends in the past, so that even a member whose clock is behind does not serve
            // it.
            let end = entries.options.negativeTimeToLive.map { cache.wall + $0 } ?? cache.wall - .seconds(1)
            return await apply { $0.fill(withAbsenceUntil: end) }
        case .unstorable:
            return nil
        }
    }

    private mutating func release() async { _ = await apply { $0.isTakenOver ? nil : $0.release } }

    private mutating func isInForce() async -> Bool {
        let answer = await cache.perform(.update(LeaseClaim.look(at: lease.key), concern: .one))
        guard case .updated(let result) = answer else { return false }
        return result.previous?.version == lease.version || lease.follow(result.previous, at: cache.wall)
    }

    /// Retries an update while the lease's token survives; returns whether it was applied, or `nil` when the cluster has failed.
    private mutating func apply(shouldRetry: Bool = true, _ change: (Lease) -> EntryUpdate?) async -> Bool? {
        func perform(_ update: EntryUpdate) async -> UpdateResult? {
            let request = CacheRequest.update(update, concern: entries.writeConcern.core)
            let answer = await RequestUrgency.$isUrgent.withValue(true) {
                shouldRetry ? await entries.performWithRetries(request).answer : await cache.perform(request)
            }
            return if case .updated(let result) = answer { result } else { nil }
        }
        for _ in 0..<Self.maximumAttemptCount {
            guard let update = change(lease) else { return false }
            guard let result = await perform(update) else { return nil }
            if let version = result.version {
                lease.version = version
                return true
            }
            guard let seen = update.reportsPrevious ? result : await perform(LeaseClaim.look(at: lease.key))
            else {
                return nil
            }
            guard lease.follow(seen.previous, at: cache.wall) else { return false }
        }
        return nil
    }
}

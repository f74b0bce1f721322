internal import GridDeterminism
internal import GridNode
internal import GridReplication
internal import GridStore

// What the loaders of a namespace do when the cluster does not answer.
extension NamespaceEntries {
    /// Records the failure of a loader's request that began at `start`, if it shows an outage.
    func note(_ error: GridCacheError, for name: [UInt8], since start: Instant, within limit: CallLimit) {
        // A request that had no time left says nothing about the cluster.
        guard error.isOutage, start < limit.deadline ?? .distantFuture else { return }
        let hasFailed = limit.deadline.map { cache.now < $0 } ?? true
        cache.outages.note(name, since: start, hasFailed: hasFailed, on: cache.host)
    }

    /// The result that this process has loaded for a key during the present outage.
    func fallbackFinding(named name: [UInt8]) -> Finding? {
        guard options.fallbackTimeToLive > .zero else { return nil }
        let key = FallbackValue.Key(name: name, schemaVersion: options.schemaVersion)
        let finding = cache.outages.values.finding(for: key, at: Moment(instant: cache.now, wall: cache.wall))
        if finding != nil { _ = cache.outages.degrade(name) }
        return finding
    }

    /// Keeps a result for `fallbackTimeToLive`, or until the cluster would have let it expire.
    func keepAsFallback(
        _ result: LoadResult, named name: [UInt8], behind label: EntryLabel, outage: UInt64, _ watch: KeyWatch
    ) {
        let (now, wall) = (cache.now, cache.wall)
        var lifetime = options.fallbackTimeToLive
        switch result.content {
        case .bytes:
            if case .at(let end) = cache.expiryChange(result.expiry ?? expiry, of: name, mayBeStale: true) {
                lifetime = min(lifetime, end.elapsed(since: wall))
            }
        case .absence: lifetime = min(lifetime, options.negativeTimeToLive ?? .zero)
        case .unstorable: return
        }
        guard lifetime > .zero else { return }
        let value = FallbackValue(
            key: FallbackValue.Key(name: name, schemaVersion: options.schemaVersion),
            finding: Finding(content: result.content, basis: label.basis, event: .fallbackHit), label: label,
            outage: outage, end: Moment(instant: now + lifetime, wall: wall + lifetime), watch: watch)
        cache.outages.keep(value, at: now)
    }
}

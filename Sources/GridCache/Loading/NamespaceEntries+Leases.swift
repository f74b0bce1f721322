internal import GridDeterminism
internal import GridNode
internal import GridReplication
internal import GridStore

// The rules for leases that depend on a namespace's options.
extension NamespaceEntries {
    /// How often an update of a lease is sent at most.
    private static var sendCount: Int { 5 }

    /// Resends a conditional update that times out, within half of the namespace's timeout.
    ///
    /// Otherwise members would take a busy cluster for an unreachable one: every member would load the key, and none store it.
    func performWithRetries(_ request: CacheRequest) async -> (answer: CacheAnswer, isRepeated: Bool) {
        let end = cache.wall + options.timeout / 2 - cache.options.writeTimeout
        var (answer, count) = (await cache.perform(request), 1)
        while case .failed(.timedOut) = answer, count < Self.sendCount, cache.wall < end {
            (answer, count) = (await cache.perform(request), count + 1)
        }
        return (answer, count > 1)
    }

    /// Whether an entry that is served is to be reloaded, and shows neither a load nor a backoff.
    func needsRefresh(_ entry: FoundEntry) -> Bool {
        let wall = cache.wall
        return isDueForRefresh(entry, at: wall) && !isBackingOff(entry, at: wall, hasWaited: false)
            && LeaseClaim.remainingLease(of: entry, at: wall, among: cache.replica.ownership) == nil
    }

    /// Whether the key is in a backoff; a caller that `hasWaited` for the failed loads fails even after the backoff's end.
    func isBackingOff(_ entry: FoundEntry, at wall: WallTime, hasWaited: Bool) -> Bool {
        guard let failed = entry.failedLoads, failed.count >= NamespaceOptions.loadAttemptCount else {
            return false
        }
        return hasWaited || wall < failed.retryAt && options.failureBackoff > .zero
    }

    /// Stores a loaded value beside the fresh values of other schema versions; `nil` if there are none, or it cannot.
    ///
    /// Otherwise two versions of an app would replace each other's values during a deploy. The entry ends as soon as any of its
    /// values would: it gets all tags, the earlier basis and the earlier expiry.
    func sharedFill(of lease: Lease, with value: [UInt8], expiry: EntryUpdate.ExpiryChange) -> EntryUpdate? {
        guard let held = lease.replaced, held.standing(at: cache.wall) == .fresh,
            let heldLabel = held.parsedLabel,
            let bytes = SchemaValues(stored: value).merged(with: SchemaValues(stored: held.value))?.bytes
        else { return nil }
        var shared = lease
        shared.label.tags += heldLabel.tags.filter { !lease.label.tags.contains($0) }
        shared.label.basis = min(lease.label.basis, heldLabel.basis)
        guard shared.label.tags.count <= EntryLabel.maximumTagCount + 1,
            bytes.count + shared.label.bytes.count <= cache.options.maximumValueByteCount,
            !cache.replica.tags.fences.covers(shared.label)
        else { return nil }
        let end: WallTime? =
            if case .at(let time) = expiry { min(time, held.expiry ?? time) } else { held.expiry }
        return shared.fill(with: bytes, expiry: end.map { .at($0) } ?? .never)
    }
}

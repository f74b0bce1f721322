internal import GridDeterminism
internal import GridNode
internal import GridReplication
internal import GridStore
private import GridVersioning

// How a loader judges an entry by its namespace's options; each takes the entry as ``SchemaEntry/seen(_:by:)`` returns it.
extension NamespaceEntries {
    /// What an entry gives a caller; `nil` when it has to be loaded.
    ///
    /// A caller that `hasWaited` for a load accepts its absence, and one that needs a fallback any value within `staleIfError`.
    func finding(in entry: FoundEntry, at wall: WallTime, hasWaited: Bool = false, isFallback: Bool = false)
        -> Finding?
    {
        let event: NamespaceState.Event = hasWaited ? .miss : .hit
        let bound = isFallback || entry.hasFailedLoad ? options.staleWindow : options.staleWhileRevalidate
        return switch entry.standing(at: wall) {
        case .fresh: Finding(content: .bytes(entry.value), basis: entry.basis, event: event)
        case .absent: Finding(content: .absence, basis: entry.basis, event: event)
        case .wasAbsent: hasWaited ? Finding(content: .absence, basis: entry.basis) : nil
        case .stale(let age) where age < bound:
            Finding(content: .bytes(entry.value), basis: entry.basis, event: .staleHit)
        case .stale, .nothing: nil
        }
    }

    /// Whether an entry that is served is to be reloaded, and shows neither a load nor a backoff.
    func needsRefresh(_ entry: FoundEntry) -> Bool {
        let wall = cache.wall
        return isDueForRefresh(entry, at: wall) && !isBackingOff(entry, at: wall, hasWaited: false)
            && LeaseClaim.remainingLease(of: entry, at: wall, among: cache.replica.ownership) == nil
    }

    /// Whether an entry has a value that is to be reloaded, although it may be served.
    func isDueForRefresh(_ entry: FoundEntry, at wall: WallTime) -> Bool {
        guard let end = entry.expiry, entry.standing(at: wall).hasValue else { return false }
        // A lease has replaced the version from which the lifetime counts, and shows that a reload was due.
        guard entry.heldLease == nil else { return end - options.refreshAhead <= wall }
        return end - refreshLead(ofLifetime: end.elapsed(since: entry.version.timestamp.wall)) <= wall
    }

    /// Whether the key is in a backoff; a caller that `hasWaited` for the failed loads fails even after the backoff's end.
    func isBackingOff(_ entry: FoundEntry, at wall: WallTime, hasWaited: Bool) -> Bool {
        guard let failed = entry.failedLoads, failed.count >= NamespaceOptions.loadAttemptCount else {
            return false
        }
        return hasWaited || wall < failed.retryAt && options.failureBackoff > .zero
    }

    /// A value that lives no longer, or hardly longer, than `refreshAhead` would be reloaded all the time; it gets a tenth of its lifetime.
    private func refreshLead(ofLifetime lifetime: Duration) -> Duration {
        var shortest = options.refreshAhead * 10 / 9
        // The namespace's own time to live was chosen together with `refreshAhead`.
        if case .after(let time) = expiry { shortest = min(shortest, (time + options.refreshAhead) / 2) }
        return lifetime < shortest ? lifetime / 10 : options.refreshAhead
    }
}

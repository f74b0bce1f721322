internal import GridDeterminism
internal import GridNode
internal import GridReplication
internal import GridStore
internal import GridVersioning

/// What a call with a loader can get without claiming a key: from this member's memory, or by a plain read.
struct FirstRead: Sendable {
    struct Hit: Sendable {
        let finding: Finding
        /// Whether the value is to be reloaded in the background.
        var isDue = false
    }

    let entries: NamespaceEntries
    let deadline: LoadDeadline
    /// The version that the caller has named.
    var floor: Version?

    private var cache: GridCache { entries.cache }

    /// Returns `nil` for a miss, and for any failure of the cluster, since the loader can still supply the value.
    ///
    /// - Throws: ``GridCacheError`` for an invalid key, and for a key that holds a collection.
    func hit(named name: [UInt8]) async throws(GridCacheError) -> Hit? {
        if let problem = Replica.problem(withKey: name) { throw GridCacheError(problem) }
        let now = cache.now
        guard !cache.outages.bypasses(name, patience: deadline.patience, at: now) else {
            guard floor == nil else { return nil }
            let local = entries.localEntry(named: name).flatMap { hit(in: $0, at: cache.wall) }
            return local ?? entries.fallbackFinding(named: name).map { Hit(finding: $0) }
        }
        if let entry = expiredEntry(named: name) { return hit(in: entry, at: cache.wall) }
        let limit = deadline.limit(at: now)
        do {
            guard let entry = try await entries.entry(named: name, atLeast: floor, within: limit) else {
                // The read may have brought a stale value or a cached absence into the near cache.
                return expiredEntry(named: name).flatMap { hit(in: $0, at: cache.wall) }
            }
            // A lease gives an old value a new version.
            if let floor, entry.heldLease != nil, entry.basis < floor.timestamp { return nil }
            // The read has judged the expiry, but not that of a value which another schema version has set aside.
            let wall = cache.wall
            return hit(in: entry, at: entry.expiry.map { min(wall, $0 - .milliseconds(1)) } ?? wall)
        } catch {
            switch error {
            case .invalidKey, .notAString: throw error
            // Too few answers for the read level may be enough for a claim.
            case .timedOut(answered: 0, _, _), .overloaded:
                entries.note(error, for: name, since: now, within: limit)
            default: break
            }
            return nil
        }
    }

    /// A stale value or a cached absence in this member's memory, which a plain read would report as a miss.
    private func expiredEntry(named name: [UInt8]) -> FoundEntry? {
        guard floor == nil, entries.options.staleWindow > .zero || entries.options.negativeTimeToLive != nil,
            let entry = entries.localEntry(named: name)
        else { return nil }
        return entry.standing(at: cache.wall) == .fresh ? nil : entry
    }

    private func hit(in entry: FoundEntry, at wall: WallTime) -> Hit? {
        let seen = entries.seen(entry)
        return entries.finding(in: seen, at: wall).map { Hit(finding: $0, isDue: entries.needsRefresh(seen)) }
    }
}

import GridCollections
package import GridDeterminism
package import GridIdentity

/// Looking at entries as they are stored, within the lock of their shard.
extension ShardedStore {
    /// What is known about the entry of `key`, tombstones and expired entries included.
    ///
    /// It does not count as a read.
    package func metadata(forKey key: Span<UInt8>, in slot: KeySlot) -> EntryMetadata? {
        let fingerprint = settings.fingerprint(of: key, in: slot)
        return shard(of: slot).withLock { shard in shard.entry(key, fingerprint)?.metadata }
    }

    /// Calls `body` with the entry of `key` as it is replicated; returns `nil` when there is none.
    ///
    /// Tombstones and expired entries are included. With the time `readAt` the call counts as a read at that time, and a live
    /// entry as used.
    ///
    /// `body` runs within the shard's lock and must not call the store.
    package func withStoredEntry<Result, Failure: Error>(
        forKey key: Span<UInt8>, in slot: KeySlot, readAt now: WallTime? = nil,
        _ body: (EntryMetadata, Span<UInt8>) throws(Failure) -> Result
    ) throws(Failure) -> Result? {
        let fingerprint = settings.fingerprint(of: key, in: slot)
        var result: Result?
        try shard(of: slot).withLock { (shard) throws(Failure) in
            let location = shard.findUnflushed(key, fingerprint)
            if let now {
                let outcome = ReadOutcome(reading: location?.entry) { $0 <= now }
                shard.count(outcome)
                if outcome == .hit, HotKeys.isNoted(shard.counters.hitCount) { noteHotKey(key, fingerprint) }
            }
            guard let reference = location?.reference else { return }
            let entry = shard.storedEntry(at: reference)
            result = try entry.withPortableForm(body)
        }
        return result
    }

    /// Calls `body` with each entry of `slot` as it is replicated, tombstones and expired entries included.
    ///
    /// Entries that are there from the first call to the last are reported at least once, even while others
    /// are written; an entry may be reported twice. One call stops when `limit` entries were reported, but not within
    /// a bucket of the index, and after about a thousand buckets in any case, so a call may report nothing.
    ///
    /// - Returns: where to go on, or `nil` when the slot is finished.
    /// - Precondition: `limit` is positive.
    package func scan(
        slot: KeySlot, from cursor: ScanCursor = .start, limit: Int,
        _ body: (_ key: Span<UInt8>, _ metadata: EntryMetadata, _ stored: Span<UInt8>) -> Void
    ) -> ScanCursor? {
        precondition(limit > 0, "a scan of \(limit) entries")
        return shard(of: slot).withLock { shard in
            var references: [EntryReference] = []
            let next = shard.scan(slotIndex: slot.index, from: cursor, limit: limit, into: &references)
            for reference in references {
                let entry = shard.storedEntry(at: reference)
                entry.withPortableForm { body(entry.key, $0, $1) }
            }
            return next
        }
    }
}

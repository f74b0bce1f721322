package import GridDeterminism
package import GridIdentity
package import GridVersioning

/// Looking at entries as they are stored, within the lock of their shard.
extension ShardedStore {
    /// What is known about the entry of `key`, tombstones and expired entries included.
    ///
    /// It does not count as a read.
    package func metadata(forKey key: Span<UInt8>, in slot: KeySlot) -> EntryMetadata? {
        let fingerprint = settings.fingerprint(of: key, in: slot)
        return shard(of: slot).withLock { _ in
            heldEntry(key, fingerprint).map {
                $0.isInvalidated(by: shared.tags) ? .tombstone(version: $0.version) : $0.metadata
            }
        }
    }

    /// Calls `body` with the entry of `key` as it is replicated; returns whether there is one.
    ///
    /// Tombstones and expired entries are included. With the time `readAt` the call counts as a read at that time, and a live
    /// entry as used.
    ///
    /// `body` runs within the shard's lock and must not call the store.
    @discardableResult
    package func visitStoredEntry(
        forKey key: Span<UInt8>, in slot: KeySlot, readAt now: WallTime? = nil,
        extent: CollectionExtent = .whole,
        _ body: (EntryMetadata, Span<UInt8>) -> Void
    ) -> Bool {
        visitStoredEntry(
            forKey: key, settings.fingerprint(of: key, in: slot), readAt: now, extent: extent, body)
    }

    /// Visits the stored entry of a key whose fingerprint is known already.
    @discardableResult
    package func visitStoredEntry(
        forKey key: Span<UInt8>, _ fingerprint: KeyFingerprint, readAt now: WallTime?,
        extent: CollectionExtent, within holding: HeldShard? = nil,
        _ body: (EntryMetadata, Span<UInt8>) -> Void
    ) -> Bool {
        shard(of: fingerprint.slot).withLock(unless: holding) { shard in
            let entry = heldEntry(key, fingerprint)
            let ended = shard.table.endedMetadata(of: entry, in: extent)
            if let now {
                let outcome = ended != nil ? .expired : ReadOutcome(reading: entry, shared.tags) { $0 <= now }
                let count = shard.count(outcome, of: fingerprint)
                if outcome == .hit, let entry { reader.noteHit(of: entry, key, fingerprint, number: count) }
            }
            if let ended {
                body(ended, Span())
            } else {
                entry?.visitPortableForm(
                    settings.dictionary, shared.tags, extent: extent,
                    wholeByteLimit: shared.collections.wholeByteLimit(settings), body)
            }
            if let now, entry?.isExpired(at: now) == true { shard.endExpired(key, fingerprint, at: now) }
            return entry != nil
        }
    }

    /// Returns the result of `body` for the stored entry, or `nil` if there is none; being generic, it is slower than a visit.
    package func withStoredEntry<Value, Failure: Error>(
        forKey key: Span<UInt8>, in slot: KeySlot, readAt now: WallTime? = nil,
        _ body: (EntryMetadata, Span<UInt8>) throws(Failure) -> Value
    ) throws(Failure) -> Value? {
        var result: Result<Value, Failure>?
        visitStoredEntry(forKey: key, in: slot, readAt: now, extent: .flat) { metadata, stored in
            do throws(Failure) { result = .success(try body(metadata, stored)) } catch {
                result = .failure(error)
            }
        }
        return try result?.get()
    }

    /// Calls `body` with each entry of `slot` as it is replicated, tombstones and expired entries included.
    ///
    /// Entries that are there from the first call to the last are reported at least once, even while others
    /// are written; an entry may be reported twice. One call stops when `limit` entries or `byteLimit` bytes were reported, but not
    /// within a bucket of the index, and after a few microseconds in any case, so a call may report nothing.
    ///
    /// - Returns: where to go on, or `nil` when the slot is finished, or the `end` is reached.
    /// - Precondition: `limit` is positive.
    package func scan(
        slot: KeySlot, from cursor: ScanCursor = .start, to end: ScanCursor? = nil, limit: Int = .max,
        byteLimit: Int = .max,
        extent: (_ key: Span<UInt8>, Version) -> CollectionExtent = { _, _ in .whole },
        _ body: (_ key: Span<UInt8>, _ metadata: EntryMetadata, _ stored: Span<UInt8>) -> Void
    ) -> ScanCursor? {
        SlotScan(of: slot, to: end, in: self).step(
            from: cursor, limit: limit, byteLimit: byteLimit, extent: extent
        ) {
            key, metadata, stored, _ in body(key, metadata, stored)
        }
    }
}

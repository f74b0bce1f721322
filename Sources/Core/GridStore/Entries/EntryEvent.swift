import GridCollections
package import GridVersioning

/// An event in the life of a key's value that only the store can detect, not the writer.
package enum EntryEvent: Hashable, Sendable {
    /// A key that had no value got one.
    case added
    /// The value was removed because it had expired, or because one of its tags was invalidated.
    case expired
    case evicted
    /// Fields of a hash have expired.
    case fieldsExpired
    /// The hash is empty because its last fields have expired.
    case emptied

    /// Is called within the lock of a shard, so it must be brief and must not call the store.
    package typealias Observer = @Sendable (EntryEvent, _ key: Span<UInt8>, Version) -> Void
}

extension ShardedStore {
    /// Invalidates the near-cache copies of a key on other members, and returns whether there were any.
    ///
    /// It is called within the lock of a shard, so it must be brief and must not call the store.
    package typealias CopyRecall = @Sendable (_ key: Span<UInt8>) -> Bool

    /// Registers `recall`, which is called for every entry that leaves the store, and before an unused entry is evicted.
    ///
    /// Near-cache hits do not reach the store. So an entry that had copies survives one more CLOCK round, in which its readers refetch it.
    package func recallCopies(by recall: @escaping CopyRecall) {
        for shard in shards { shard.withLock { $0.table.copyRecall = recall } }
    }

    /// Registers `observer` for entry events, replacing the previous observer.
    package func observeEntries(_ observer: @escaping EntryEvent.Observer) {
        for shard in shards { shard.withLock { $0.table.observer = observer } }
    }

    /// Notifies the observer of a value that expired before it could be stored.
    package func tellExpiry(of version: Version, ofKey key: Span<UInt8>) {
        shard(of: fingerprint(of: key).slot).withLock { $0.table.observer?(.expired, key, version) }
    }
}

extension EntryTable {
    /// Invalidates the entry's near-cache copies; returns whether there were any.
    @discardableResult
    func recallCopies(of entry: Entry) -> Bool {
        // Safe because the key stays in place while the shard is locked.
        copyRecall?(unsafe entry.keyBytes.span) ?? false
    }

    func tell(_ event: EntryEvent, of entry: Entry) {
        // Safe because the key stays in place while the shard is locked.
        guard !entry.isValueless else {
            if event != .added { tombstoneObserver?(unsafe entry.keyBytes.span) }
            return
        }
        observer?(event, unsafe entry.keyBytes.span, entry.version)
        guard let endObserver else { return }
        let isInvalidated = entry.isInvalidated(by: shared.tags)
        if event == .expired || isInvalidated {
            endObserver(unsafe entry.keyBytes.span, entry.version, isInvalidated)
        }
    }
}

import GridCollections
package import GridVersioning

/// What happens to the value of a key in a store, beside what its writer knows.
package enum EntryEvent: Hashable, Sendable {
    /// The key had none.
    case added
    /// It was removed after its time had ended, or after one of its tags was invalidated.
    case expired
    case evicted
    /// Fields of a hash have expired.
    case fieldsExpired
    /// Those were its last ones.
    case emptied

    /// Is called within the lock of a shard, so it must be brief and must not call the store.
    package typealias Observer = @Sendable (EntryEvent, _ key: Span<UInt8>, Version) -> Void
}

extension ShardedStore {
    /// Invalidates the copies of a key that other members keep, and returns whether there were any.
    ///
    /// It is called within the lock of a shard, so it must be brief and must not call the store.
    package typealias CopyRecall = @Sendable (_ key: Span<UInt8>) -> Bool

    /// From now on `recall` is called for every entry that leaves the store, and before one is evicted for lack of use.
    ///
    /// Reads of a copy do not reach the store. So an entry that had copies stays for another round, in which its readers come back.
    package func recallCopies(by recall: @escaping CopyRecall) {
        for shard in shards { shard.withLock { $0.table.copyRecall = recall } }
    }

    /// From now on `observer` hears of events, in place of whoever did before.
    package func observeEntries(_ observer: @escaping EntryEvent.Observer) {
        for shard in shards { shard.withLock { $0.table.observer = observer } }
    }

    /// Tells the observer of a value that expired before it could be stored.
    package func tellExpiry(of version: Version, ofKey key: Span<UInt8>) {
        shard(of: fingerprint(of: key).slot).withLock { $0.table.observer?(.expired, key, version) }
    }
}

extension EntryTable {
    /// Returns whether there were copies.
    @discardableResult
    func recallCopies(of entry: Entry) -> Bool {
        // The key stays in place while the shard is locked.
        copyRecall?(unsafe entry.keyBytes.span) ?? false
    }

    func tell(_ event: EntryEvent, of entry: Entry) {
        guard !entry.isValueless else { return }
        // The key stays in place while the shard is locked.
        observer?(event, unsafe entry.keyBytes.span, entry.version)
        guard let endObserver else { return }
        let isInvalidated = entry.isInvalidated(by: shared.tags)
        if event == .expired || isInvalidated {
            endObserver(unsafe entry.keyBytes.span, entry.version, isInvalidated)
        }
    }
}

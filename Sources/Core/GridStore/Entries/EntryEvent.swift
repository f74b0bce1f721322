import GridCollections
package import GridVersioning

/// What happens to the value of a key in a store, beside what its writer knows.
package enum EntryEvent: Hashable, Sendable {
    /// The key had none.
    case added
    /// It was removed after its time had ended, or after one of its tags was invalidated.
    case expired
    case evicted

    /// Is called within the lock of a shard, so it must be brief and must not call the store.
    package typealias Observer = @Sendable (EntryEvent, _ key: Span<UInt8>, Version) -> Void
}

extension ShardedStore {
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

package import GridIdentity

/// What a store can tell of the entries that it has evicted or refused for lack of room.
package struct EvictedEntries {
    /// Gets the key of an entry without a value that is dropped for lack of room, within the lock of its shard.
    package typealias TombstoneObserver = @Sendable (_ key: Span<UInt8>) -> Void

    package static func observeTombstones(of store: ShardedStore, _ observer: @escaping TombstoneObserver) {
        for shard in store.shards { shard.withLock { $0.table.tombstoneObserver = observer } }
    }

    /// Whether an entry of `key` may have been evicted or refused, and is not covered by a later flush; takes no lock.
    package static func mayInclude(_ key: Span<UInt8>, in slot: KeySlot, of store: ShardedStore) -> Bool {
        let stamp = store.shard(of: slot).directory.evictedStamp
        return stamp != 0 && !store.shared.fences.covers(stamp, in: KeySpace(of: key))
    }
}

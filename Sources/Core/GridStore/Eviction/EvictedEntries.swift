package import GridIdentity

/// What a store can tell, without a lock, of the entries that it has evicted or refused for lack of room.
package struct EvictedEntries {
    /// Whether an entry of `key` may have been evicted or refused, and is not covered by a later flush.
    package static func mayInclude(_ key: Span<UInt8>, in slot: KeySlot, of store: ShardedStore) -> Bool {
        let stamp = store.shard(of: slot).directory.evictedStamp
        return stamp != 0 && !store.shared.fences.covers(stamp, in: KeySpace(of: key))
    }
}

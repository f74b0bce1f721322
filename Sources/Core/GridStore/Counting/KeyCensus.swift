package import GridIdentity

/// Counts some of the values of a store; those that have expired count until they are swept.
package struct KeyCensus {
    private let store: ShardedStore

    package init(of store: ShardedStore) { self.store = store }

    /// How many values of a key space have an expiry; an overestimate between a flush and its sweep, capped at the key space's size.
    package func expiringCount(of space: KeySpace) -> Int {
        let count = store.shards.reduce(0) { sum, shard in
            sum + shard.withLock { $0.table.sums.expiring[space] }
        }
        return count == 0 ? 0 : min(count, store.usage(of: space).entryCount)
    }

    /// How many values of key space 0 are in a slot.
    package func entryCount(in slot: KeySlot) -> Int {
        store.shard(of: slot).withLock { $0.table.slotCounts.count(ofSlot: slot.index) }
    }

    /// How many values of key space 0 are in `slots`.
    ///
    /// - Complexity: O(slots).
    package func entryCount(in slots: SlotSet) -> Int {
        store.shards.reduce(0) { sum, shard in
            sum + shard.withLock { $0.table.slotCounts.sum(of: slots, shardIndex: shard.number) }
        }
    }
}

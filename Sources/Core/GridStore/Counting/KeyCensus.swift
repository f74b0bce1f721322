package import GridIdentity

/// Counts some of the values of a store; those that have expired count until they are swept.
package struct KeyCensus {
    private let store: ShardedStore

    package init(of store: ShardedStore) { self.store = store }

    /// How many values of a key space have an expiry; too many between a flush and its sweep, but no more than it has.
    package func expiringCount(of space: KeySpace) -> Int {
        let count = store.shards.reduce(0) { sum, shard in
            sum + shard.withLock { $0.table.sums.expiring[space] }
        }
        return count == 0 ? 0 : min(count, store.usage(of: space).entryCount)
    }

    /// How many values of key space 0 are in `slots`.
    ///
    /// - Complexity: O(slots); O(entries) at the first call, and between a flush and its sweep.
    package func entryCount(in slots: SlotSet) -> Int {
        store.shards.indices.reduce(0) { sum, index in
            sum
                + store.shards[index].withLock { shard in
                    if !shard.table.slotCounts.isKept { shard.table.beginSlotCounts() }
                    return shard.table.slotCounts.sum(of: slots, shardIndex: index)
                        - Self.flushedCount(in: slots, of: shard.table)
                }
        }
    }

    private static func flushedCount(in slots: SlotSet, of table: borrowing EntryTable) -> Int {
        guard table.directory.unsweptFence != 0 else { return 0 }
        var (position, count) = (ArenaPosition(), 0)
        while let (entry, _) = table.arena.nextEntry(from: &position) {
            guard !entry.isTombstone, entry.keySpace == .zero, table.isFlushed(entry) else { continue }
            if slots.contains(KeySlot(index: entry.slotIndex)) { count += 1 }
        }
        return count
    }
}

package import GridDeterminism
package import GridIdentity
package import GridVersioning

extension ShardedStore {
    /// Removes expired values and old tombstones, going on where the last call stopped, and lets shards share the memory.
    ///
    /// It looks at up to `budget` entries, and gives up to 16 MiB back to the system, so it is brief. An expired value leaves a
    /// tombstone until the grace period of its version has passed, or ``forgetDeletions(upTo:)`` says that it is needed no more.
    ///
    /// - Precondition: `budget` is positive.
    package func sweep(budget: Int, at now: WallTime) -> SweepResult {
        precondition(budget > 0, "a sweep of \(budget) entries")
        return sweeper.sweep(self, budget: budget, at: now)
    }

    /// Advances the tombstone horizon: no write up to `stamp` can still arrive from any node.
    ///
    /// Tombstones up to it are removed by the next sweep, and expired values leave none. An earlier stamp than before changes
    /// nothing; ``removeAll()`` does not change it either.
    ///
    /// - Complexity: O(1).
    package func forgetDeletions(upTo stamp: HybridTimestamp) { shared.horizon.advance(to: stamp) }

    /// Whether a tombstone that superseded this version may be gone.
    package func mayHaveForgottenDeletion(of version: Version, at now: WallTime) -> Bool {
        version.timestamp.packed <= shared.horizon.everForgottenStamp(at: now)
    }

    /// Keeps tombstones later than `stamp` beyond their grace period, until ``forgetDeletions(upTo:)`` names them.
    ///
    /// Each call replaces the one before; `nil` lets every tombstone go at the end of its grace period.
    package func keepDeletions(after stamp: HybridTimestamp?) {
        shared.horizon.agingLimit = stamp?.packed ?? .max
    }

    /// Keeps every tombstone while `isNeeded` is true, because entries of any age may still be merged.
    package func keepAllDeletions(_ isNeeded: Bool) { shared.horizon.suspend(isNeeded) }

    /// While former owners have yet to send their entries, keeps tombstones for five grace periods, regardless of the horizon.
    package func awaitOffers(_ awaits: Bool) { shared.horizon.awaitOffers(awaits) }

    /// Forgets every entry, tombstones included, and gives the memory back.
    package func removeAll() {
        for shard in shards { shard.withLock { $0.removeAll() } }
        shared.fences.noteSwept()
        while memory.pool.giveBack() {}
    }

    /// Forgets every entry of these slots, or those that were stamped before `bound`, tombstones included.
    ///
    /// - Complexity: O(entries of the slots); no lock is held for long.
    package func removeAll(in slots: SlotSet, stampedBefore bound: WallTime? = nil) {
        guard !isEmpty else { return }
        for slot in slots.sorted {
            var removal = SlotRemoval(of: slot, stampedBefore: bound)
            while !removal.isOver { removal.step(in: self) }
        }
        for shard in shards { shard.withLock { $0.table.reclaimAll() } }
    }

    /// How many entries have a value, those included that have expired but were not swept yet.
    package var liveEntryCount: Int { max(0, heldEntryCount - shared.fences.unsweptCount) }

    /// The count of ``liveEntryCount`` plus the flushed entries that have not been swept yet.
    var heldEntryCount: Int { shards.sum { $0.table.liveEntryCount } }

    /// Whether there is no entry, not even a tombstone.
    package var isEmpty: Bool { shards.allSatisfy { shard in shard.withLock { $0.table.index.count == 0 } } }

    /// Whether the store has ever held a tombstone, removed a value that had expired, or collected the fence of a tag.
    package var hasHeldDeletions: Bool {
        shared.tags.hasCollected || shards.contains { shard in shard.withLock { $0.hasHeldDeletions } }
    }

    /// What the store holds and has done.
    package var statistics: StoreStatistics {
        var total = StoreStatistics()
        shared.readers.addStatistics(to: &total)
        for shard in shards { shard.withLock { $0.addStatistics(to: &total) } }
        total.liveEntryCount = max(0, total.liveEntryCount - shared.fences.unsweptCount)
        total.arenaByteCount += memory.pool.growableByteCount
        total.peakByteCount += memory.pool.growableByteCount
        // Memory moves between shards, so the sum of their peaks can exceed the limit.
        total.peakByteCount = min(total.peakByteCount, memory.greatestLimitInBytes)
        return total
    }

    /// Checks that index, memory and counters of every shard agree; stops the process when they do not.
    ///
    /// - Complexity: O(n); for tests and the simulator.
    package func checkInvariants() {
        var byteCounts = [Int](repeating: 0, count: KeySpace.count)
        for shard in shards { shard.withLock { $0.checkInvariants(keySpaceByteCounts: &byteCounts) } }
        shared.keySpaces.checkInvariants(byteCounts: byteCounts)
        memory.checkInvariants(mayExceed: shared.pins.pinsAny)
        let pinnedByteCount = shards.sum { $0.table.pinnedByteCount }
        precondition(pinnedByteCount == shared.pins.byteCount, "the shards pin \(pinnedByteCount) bytes")
    }
}

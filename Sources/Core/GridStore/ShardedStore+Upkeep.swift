private import GridCollections
package import GridDeterminism
package import GridIdentity
package import GridVersioning
private import Synchronization

extension ShardedStore {
    /// Removes expired values and old tombstones, going on where the last call stopped, and lets shards share the memory.
    ///
    /// It looks at up to `budget` entries, and gives up to 16 MiB back to the system, so it is brief. An expired value leaves a
    /// tombstone until the grace period of its version has passed, or ``forgetDeletions(upTo:)`` says that it is needed no more.
    /// This sweep leaves tombstones for `extra` longer than the grace period.
    ///
    /// - Precondition: `budget` is positive.
    package func sweep(budget: Int, at now: WallTime, extendingGraceBy extra: Duration = .zero) -> SweepResult
    {
        precondition(budget > 0, "a sweep of \(budget) entries")
        var result = sweepPosition.withLock { position in
            var result = SweepResult()
            while result.visitedCount < budget, !result.didCompleteRound {
                let hasMore = shards[position.shardIndex].withLock { shard in
                    let hasMore = shard.sweep(
                        from: &position.arenaPosition, budget: budget, at: now, extendingGraceBy: extra,
                        result: &result)
                    if !hasMore { shard.releaseMemory() }
                    return hasMore
                }
                if hasMore { continue }
                position.arenaPosition = ArenaPosition()
                position.shardIndex = (position.shardIndex + 1) % shards.count
                result.didCompleteRound = position.shardIndex == 0
            }
            if result.didCompleteRound { exchangeMemory(after: &position.giverIndex, at: now) }
            if result.didCompleteRound, shards.allSatisfy({ $0.directory.unsweptFence == 0 }) {
                fences.noteSwept()
            }
            return result
        }
        // A round is complete when the system has back what it has freed.
        if memory.giveBack() { result.didCompleteRound = false }
        return result
    }

    /// Takes note that nothing older than what was written up to `stamp` can come from anywhere any more.
    ///
    /// Tombstones up to it are removed by the next sweep, and expired values leave none. An earlier stamp than before changes
    /// nothing; ``removeAll()`` does not change it either.
    ///
    /// - Complexity: O(1).
    package func forgetDeletions(upTo stamp: HybridTimestamp) { horizon.advance(to: stamp) }

    /// Keeps tombstones later than `stamp` beyond their grace period, until ``forgetDeletions(upTo:)`` names them.
    ///
    /// Each call replaces the one before; `nil` lets every tombstone go at the end of its grace period.
    package func keepDeletions(after stamp: HybridTimestamp?) { horizon.agingLimit = stamp?.packed ?? .max }

    /// Forgets every entry, tombstones included, and gives the memory back.
    package func removeAll() {
        for shard in shards {
            shard.withLock { state in state.removeAll() }
        }
        fences.noteSwept()
        while memory.giveBack() {}
    }

    /// Forgets every entry of these slots that was stamped before `bound`, tombstones included.
    ///
    /// - Complexity: O(n), one shard at a time.
    package func removeAll(in slots: SlotSet, stampedBefore bound: WallTime) {
        for shard in shards {
            shard.withLock { $0.removeAll(in: slots, stampedBefore: bound) }
        }
    }

    /// Forgets the entries of one slot, tombstones included.
    ///
    /// Writes to the slot that come meanwhile may or may not survive.
    package func remove(slot: KeySlot) {
        var cursor: ScanCursor? = .start
        while let position = cursor {
            cursor = shard(of: slot).withLock { shard in
                shard.remove(slotIndex: slot.index, from: position)
            }
        }
    }

    /// How many entries have a value, those included that have expired but were not swept yet.
    package var liveEntryCount: Int { max(0, heldEntryCount - fences.unsweptCount) }

    /// The same, and those that are flushed and were not swept yet.
    var heldEntryCount: Int {
        shards.reduce(0) { total, shard in total + shard.withLock { $0.liveEntryCount } }
    }

    /// Whether there is no entry, not even a tombstone.
    package var isEmpty: Bool { shards.allSatisfy { shard in shard.withLock { $0.index.count == 0 } } }

    /// Whether the store has ever held a tombstone, or removed a value that had expired.
    package var hasHeldDeletions: Bool {
        shards.contains { shard in
            shard.withLock { $0.counters.hasHeldTombstone || $0.counters.expirationCount > 0 }
        }
    }

    /// What the store holds and has done.
    package var statistics: StoreStatistics {
        var total = StoreStatistics()
        readers.addStatistics(to: &total)
        for shard in shards { shard.withLock { $0.addStatistics(to: &total) } }
        total.liveEntryCount = max(0, total.liveEntryCount - fences.unsweptCount)
        // Memory goes from shard to shard.
        total.peakByteCount = min(total.peakByteCount, greatestMemoryLimit.load(ordering: .relaxed))
        return total
    }

    /// The keys that were read most lately, the hottest first.
    ///
    /// They are found in a sample of the reads that take no lock.
    package func hotKeys(limit: Int) -> [HotKey] { hotKeys.withLock { $0.hottest(limit: limit) } }

    /// The slots of the keys that were read most lately, the hottest first; one may be named twice.
    package var hottestSlots: [KeySlot] { hotKeys(limit: .max).map { KeySlot(of: $0.key.span) } }

    /// Checks that index, memory and counters of every shard agree; stops the process when they do not.
    ///
    /// - Complexity: O(n); for tests and the simulator.
    package func checkInvariants() {
        var limitInBytes = reserve.byteCount + asideByteCount.withLock { $0 }
        var byteCounts = [Int](repeating: 0, count: KeySpace.count)
        for shard in shards {
            shard.withLock { state in
                state.checkInvariants()
                state.countKeySpaces(into: &byteCounts)
                limitInBytes += state.budget.limitInBytes
            }
        }
        precondition(
            reserve.byteCount >= 0 && limitInBytes == memoryLimitInBytes,
            "the shards and the reserve, \(reserve.byteCount) bytes, have \(limitInBytes), not \(memoryLimitInBytes)"
        )
        precondition(
            KeySpace.all.allSatisfy { keySpaces.usage(of: $0).byteCount == byteCounts[Int($0.number)] },
            "the key spaces take \(byteCounts) bytes")
        memory.checkInvariants()
    }
}

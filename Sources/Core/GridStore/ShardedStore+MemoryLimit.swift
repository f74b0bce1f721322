package import GridDeterminism
package import GridIdentity

// The limits of the store and of its key spaces, which change while it is used.
extension ShardedStore {
    /// What index, pages, large entries and what is set aside may take together.
    package var memoryLimitInBytes: Int { memory.limitInBytes }

    /// The limits that ``setMemoryLimit(_:at:)`` takes at the moment.
    ///
    /// The largest value has to fit into each shard beside the index as it is, or else into half of the store.
    package var possibleMemoryLimits: ClosedRange<Int> {
        let least = memory.leastLimitInBytes
        return least...max(least, StoreConfiguration.maximumShardByteCount * shards.count)
    }

    /// Changes the limit; a lower one evicts what is above it, a few pages at a time, so that nobody waits for long.
    ///
    /// - Returns: whether the limit is one of ``possibleMemoryLimits``; otherwise nothing has changed.
    /// - Complexity: O(what is evicted).
    package func setMemoryLimit(_ byteCount: Int, at now: WallTime) -> Bool {
        guard possibleMemoryLimits.contains(byteCount) else { return false }
        memory.setLimit(byteCount, at: now)
        return true
    }

    /// Has the limit cover so many bytes that the node holds elsewhere, and the digests, until the next call; evicts if need be.
    ///
    /// Together they get a quarter of the limit at most, and nothing that a shard needs for the largest value.
    ///
    /// - Complexity: O(shards + what is evicted).
    package func setAside(byteCount: Int, at now: WallTime) { memory.setAside(byteCount: byteCount, at: now) }

    /// What the values of a key space take; without a limit, number 0 has all of the arena that the others do not have.
    package func usage(of space: KeySpace) -> KeySpaceUsage {
        var usage = heldUsage(of: space)
        usage.entryCount = max(0, usage.entryCount - shared.fences.unsweptCount(of: space))
        return usage
    }

    /// The same, with the values that are flushed and were not swept yet.
    func heldUsage(of space: KeySpace) -> KeySpaceUsage {
        guard space == .zero, !shared.keySpaces.isLimited(space) else {
            return shared.keySpaces.usage(of: space)
        }

        return KeySpace.all.dropFirst().map(shared.keySpaces.usage).reduce(
            KeySpaceUsage(entryCount: heldEntryCount, byteCount: statistics.arenaByteCount)
        ) { rest, other in
            KeySpaceUsage(
                entryCount: max(0, rest.entryCount - other.entryCount),
                byteCount: max(0, rest.byteCount - other.byteCount))
        }
    }

    /// The longest value that a key can have: no longer than configured, and such that its key space could hold it uncompressed.
    package func maximumValueByteCount(forKey key: Span<UInt8>) -> Int {
        min(configuration.maximumValueByteCount, shared.keySpaces.maximumValueByteCount(forKey: key))
    }

    /// Lets a key space take so many bytes of the store's limit at most, or any part of it, and evicts what is too much.
    ///
    /// - Complexity: the first limit of number 0 looks at every entry, a shard at a time.
    package func setMemoryLimit(_ byteCount: Int?, of space: KeySpace, at now: WallTime) {
        shared.keySpaces.setLimit(byteCount, of: space, in: shards, at: now)
    }

    /// Evicts what the store, or the key space of a key that was just written, takes too much; no shard may be locked.
    @inline(__always)
    func trim(afterWriting key: Span<UInt8>, at now: WallTime) {
        if _slowPath(shared.pins.pinsAny) { shared.removals.makeRoom(in: self, at: now) }
        memory.repayOverdraft(at: now)
        let space = KeySpace(of: key)
        if shared.keySpaces.isOverLimit(space) {
            shared.keySpaces.trim(space, sparing: key, in: shards, at: now)
        }
    }
}

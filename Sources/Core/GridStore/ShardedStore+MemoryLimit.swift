package import GridDeterminism
package import GridIdentity

// The limits of the store and of its key spaces, which change while it is used.
extension ShardedStore {
    /// The limit on the index, pages, large entries and set-aside bytes together.
    package var memoryLimitInBytes: Int { memory.limitInBytes }

    /// The limits that ``setMemoryLimit(_:at:)`` takes at the moment.
    ///
    /// The largest value has to fit into each shard beside the index as it is, or else into half of the store.
    package var possibleMemoryLimits: ClosedRange<Int> {
        let least = memory.leastLimitInBytes
        return least...max(least, StoreConfiguration.maximumShardByteCount * shards.count)
    }

    /// Changes the limit; a lower one evicts the excess a few pages at a time, so that no lock is held for long.
    ///
    /// - Returns: whether the limit is one of ``possibleMemoryLimits``; otherwise nothing has changed.
    /// - Complexity: O(what is evicted).
    package func setMemoryLimit(_ byteCount: Int, at now: WallTime) -> Bool {
        guard possibleMemoryLimits.contains(byteCount) else { return false }
        adoptMemoryLimit(byteCount)
        evictToMemoryLimit(at: now)
        return true
    }

    /// The brief first half of ``setMemoryLimit(_:at:)``, for one of the ``possibleMemoryLimits``; it evicts nothing.
    package func adoptMemoryLimit(_ byteCount: Int) { memory.setLimit(byteCount) }

    /// Evicts what exceeds the current limit, and returns free memory to the system.
    package func evictToMemoryLimit(at now: WallTime) { memory.evictToLimit(at: now) }

    /// Counts the digests, and `byteCount` bytes that the node holds elsewhere, against the limit until the next call; may evict.
    ///
    /// Together they get a quarter of the limit at most, and nothing that a shard needs for the largest value.
    ///
    /// - Complexity: O(shards + what is evicted).
    package func setAside(byteCount: Int, at now: WallTime) { memory.setAside(byteCount: byteCount, at: now) }

    /// The usage of a key space; key space 0, unless it has a limit, is charged all arena memory that the others do not use.
    package func usage(of space: KeySpace) -> KeySpaceUsage {
        var usage = heldUsage(of: space)
        usage.entryCount = max(0, usage.entryCount - shared.fences.unsweptCount(of: space))
        return usage
    }

    /// The usage of a key space, including flushed values that have not been swept yet.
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

    /// Sets the limit of a key space within the store's limit, or removes it for `nil`, and evicts the excess.
    ///
    /// - Complexity: the first limit on key space 0 visits every entry, a shard at a time.
    package func setMemoryLimit(_ byteCount: Int?, of space: KeySpace, at now: WallTime) {
        shared.keySpaces.setLimit(byteCount, of: space, in: shards, at: now)
    }

    /// Evicts until the store and the key space of the written key are within their limits; no shard may be locked.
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

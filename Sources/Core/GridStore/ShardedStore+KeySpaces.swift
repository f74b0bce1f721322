import GridCollections
package import GridDeterminism
package import GridIdentity

/// Limits of key spaces: who writes beyond one evicts from the same key space, in whatever shard.
///
/// Each has a hand that goes round all shards and passes over the pages on which it has nothing; see <doc:Store>.
extension ShardedStore {
    /// What the values of a key space take; without a limit, number 0 has all of the arena that the others do not have.
    package func usage(of space: KeySpace) -> KeySpaceUsage {
        var usage = heldUsage(of: space)
        usage.entryCount = max(0, usage.entryCount - fences.unsweptCount(of: space))
        return usage
    }

    /// The same, with the values that are flushed and were not swept yet.
    func heldUsage(of space: KeySpace) -> KeySpaceUsage {
        guard space == .zero, !keySpaces.isLimited(space) else { return keySpaces.usage(of: space) }

        return KeySpace.all.dropFirst().map(keySpaces.usage).reduce(
            KeySpaceUsage(entryCount: heldEntryCount, byteCount: statistics.arenaByteCount)
        ) { rest, other in
            KeySpaceUsage(
                entryCount: max(0, rest.entryCount - other.entryCount),
                byteCount: max(0, rest.byteCount - other.byteCount))
        }
    }

    /// The longest value that a key can have: no longer than configured, and such that its key space could hold it uncompressed.
    package func maximumValueByteCount(forKey key: Span<UInt8>) -> Int {
        min(configuration.maximumValueByteCount, keySpaces.maximumValueByteCount(forKey: key))
    }

    /// Lets a key space take so many bytes of the store's limit at most, or any part of it, and evicts what is too much.
    ///
    /// - Complexity: the first limit of number 0 looks at every entry, a shard at a time.
    package func setMemoryLimit(_ byteCount: Int?, of space: KeySpace, at now: WallTime) {
        if space == .zero, byteCount != nil {
            for shard in shards { shard.withLock { $0.openAccountOfSpaceZero() } }
        }
        let target = byteCount ?? .max
        // A mebibyte at a time, because writers of the key space wait meanwhile.
        let steps = stride(from: keySpaces.usage(of: space).byteCount, to: target, by: -(1 << 20))
        for limit in steps + [target] {
            keySpaces[limitOf: space] = limit
            trim(space, sparing: Span(), at: now)
        }
    }

    /// Evicts from the key space of a key that was just written, if that takes too much now; no shard may be locked.
    @inline(__always)
    func trimKeySpace(of key: Span<UInt8>, at now: WallTime) {
        let space = KeySpace(of: key)
        if keySpaces.isOverLimit(space) { trim(space, sparing: key, at: now) }
    }

    @inline(never)
    private func trim(_ space: KeySpace, sparing key: Span<UInt8>, at now: WallTime) {
        keySpaces.withHand(of: space) { hand in
            var passedShardCount = 0
            // Readers may set marks of use as fast as they are taken away, so after a whole round they count no more.
            while keySpaces.isOverLimit(space), passedShardCount <= 2 * shards.count + 1 {
                let isGentle = passedShardCount <= shards.count
                let hasMore = shards[hand.shardIndex].withLock {
                    $0.trimPage(of: space, from: &hand.position, sparing: key, isGentle: isGentle, at: now)
                }
                guard !hasMore else { continue }
                hand = KeySpaceLedger.Hand(shardIndex: (hand.shardIndex + 1) % shards.count)
                passedShardCount += 1
            }
        }
    }
}

import GridCollections
import GridDeterminism
import GridIdentity
import Synchronization

/// The number and size of the values of a key space (a Redis database) in one store.
package struct KeySpaceUsage: Hashable, Sendable {
    package var entryCount: Int
    /// The bytes of the values' places, which hold headers, keys and values as stored.
    package var byteCount: Int

    package init(entryCount: Int, byteCount: Int) {
        self.entryCount = entryCount
        self.byteCount = byteCount
    }
}

/// The memory usage and limit of each key space (Redis database); all shards of a store share the ledger.
///
/// Key space 0 is not tracked until it has a limit, so that writers of different shards do not contend for a counter.
///
/// A limit covers all shards together. A quota per shard would reject values of modest size, because each shard would get only
/// a sliver of the limit. A store per database would multiply digests, handoffs and scans by 16.
final class KeySpaceLedger: Sendable {
    /// Where the eviction from a key space goes on.
    private struct Hand {
        var shardIndex = 0
        var position = ArenaPosition()
    }

    private struct Account: ~Copyable {
        let entryCount = Atomic(0)
        let byteCount = Atomic(0)
        /// The part of `byteCount` that sets and sorted sets take.
        let indexByteCount = Atomic(0)
        /// The part of `byteCount` that cannot be evicted.
        let pinnedByteCount = Atomic(0)
        let limitInBytes = Atomic(Int.max)
        let hand = Locked(Hand())
    }

    private let accounts = InlineArray<16, Account> { _ in Account() }
    /// Usually no key space has ever had a limit, and a write then only has to check this flag.
    private let hasHadLimit = Atomic(false)
    /// Whether the store's own limit refuses writes, whatever their key space.
    private let areAllLimited = Atomic(false)

    func usage(of space: KeySpace) -> KeySpaceUsage {
        KeySpaceUsage(
            entryCount: accounts[Int(space.number)].entryCount.load(ordering: .relaxed),
            byteCount: accounts[Int(space.number)].byteCount.load(ordering: .relaxed))
    }

    /// Adds entries, or takes them away.
    func add(entryCount: Int, byteCount: Int, to space: KeySpace) {
        accounts[Int(space.number)].entryCount.add(entryCount, ordering: .relaxed)
        accounts[Int(space.number)].byteCount.add(byteCount, ordering: .relaxed)
    }

    func add(indexByteCount: Int, to space: KeySpace) {
        accounts[Int(space.number)].indexByteCount.add(indexByteCount, ordering: .relaxed)
    }

    func add(pinnedByteCount: Int, to space: KeySpace) {
        accounts[Int(space.number)].pinnedByteCount.add(pinnedByteCount, ordering: .relaxed)
    }

    func pinnedByteCount(of space: KeySpace) -> Int {
        accounts[Int(space.number)].pinnedByteCount.load(ordering: .relaxed)
    }

    func limitAll(_ areLimited: Bool) {
        if areLimited { hasHadLimit.store(true, ordering: .relaxed) }
        areAllLimited.store(areLimited, ordering: .relaxed)
    }

    func sparesIndexes(of space: KeySpace) -> Bool {
        accounts[Int(space.number)].indexByteCount.load(ordering: .relaxed) <= self[limitOf: space] / 2
    }

    subscript(limitOf space: KeySpace) -> Int {
        get { accounts[Int(space.number)].limitInBytes.load(ordering: .relaxed) }
        set {
            if newValue != .max { hasHadLimit.store(true, ordering: .relaxed) }
            accounts[Int(space.number)].limitInBytes.store(newValue, ordering: .relaxed)
        }
    }

    /// The longest value that the key space of a key could hold under it, if it held nothing else.
    func maximumValueByteCount(forKey key: Span<UInt8>) -> Int {
        max(0, self[limitOf: KeySpace(of: key)] - Entry.headerByteCount - key.count)
    }

    @inline(__always)
    func isLimited(_ space: KeySpace) -> Bool { self[limitOf: space] != .max }

    /// Whether a limit may refuse a write of the key, or have to be restored after it.
    @inline(__always)
    func isLimited(spaceOf key: Span<UInt8>) -> Bool {
        _slowPath(hasHadLimit.load(ordering: .relaxed))
            && (isLimited(KeySpace(of: key)) || areAllLimited.load(ordering: .relaxed))
    }

    /// Whether a key space takes too much, and has something that may be evicted.
    func isOverLimit(_ space: KeySpace) -> Bool {
        let byteCount = usage(of: space).byteCount
        return byteCount > self[limitOf: space] && byteCount > pinnedByteCount(of: space)
    }

    /// Sets or lifts the limit of a key space, and evicts what is too much; no shard may be locked.
    func setLimit(_ byteCount: Int?, of space: KeySpace, in shards: [LockedShard], at now: WallTime) {
        if space == .zero, byteCount != nil {
            for shard in shards { shard.withLock { $0.table.openAccountOfSpaceZero() } }
        }
        let target = byteCount ?? .max
        // A mebibyte at a time, because writers of the key space wait meanwhile.
        let steps = stride(from: usage(of: space).byteCount, to: target, by: -(1 << 20))
        for limit in steps + [target] {
            self[limitOf: space] = limit
            trim(space, sparing: Span(), in: shards, at: now)
        }
    }

    /// Evicts from a key space, in whatever shard, while it takes too much; no shard may be locked.
    ///
    /// Each key space has its own CLOCK hand, which goes round all shards and skips the pages without values of that key space.
    @inline(never)
    func trim(_ space: KeySpace, sparing key: Span<UInt8>, in shards: [LockedShard], at now: WallTime) {
        accounts[Int(space.number)].hand.withLock { hand in
            var passedShardCount = 0
            // Readers may set reference bits as fast as the hand clears them, so the bits are ignored after the gentle rounds.
            let gentleShardCount = Evictor.gentleRoundCount * shards.count
            while isOverLimit(space), passedShardCount <= gentleShardCount + shards.count + 1 {
                let isGentle = passedShardCount <= gentleShardCount
                let hasMore = shards[hand.shardIndex].withLock {
                    $0.trimPage(of: space, from: &hand.position, sparing: key, isGentle: isGentle, at: now)
                }
                guard !hasMore else { continue }
                hand = Hand(shardIndex: (hand.shardIndex + 1) % shards.count)
                passedShardCount += 1
            }
        }
    }

    /// Checks the accounts against what the shards hold of each key space, by its number.
    func checkInvariants(byteCounts: [Int]) {
        precondition(
            KeySpace.all.allSatisfy { usage(of: $0).byteCount == byteCounts[Int($0.number)] },
            "the key spaces take \(byteCounts) bytes")
    }
}

import GridDeterminism
import Synchronization

/// A class of collections, by kind and by whether they expire, that clients may use as indexes of the keys with a tag.
///
/// If such an index were evicted before its keys, invalidating the tag would miss them. The store cannot tell an index from other
/// collections. So each class is evicted last only while it stays within its share of the memory, and a flood of one spares the others.
struct TagIndexClass {
    /// In `0..<8`.
    let number: Int
    /// Whether it is a set or a sorted set, as nearly all indexes are.
    let isLikely: Bool
    /// The class's share of the memory is one divided by this number.
    let shareDivisor: Int

    /// The class in whose sums an entry counts; growable entries have a sum of their own.
    @inline(__always)
    init?(of entry: Entry) {
        guard entry.isCollection, !entry.isGrowable else { return nil }
        self.init(ofAnySize: entry)
    }

    @inline(__always)
    init?(ofAnySize entry: Entry) {
        guard let kind = entry.collectionKind, !entry.isTombstone else { return nil }
        number = 2 * (Int(kind.rawValue) - 1) + (entry.expires ? 1 : 0)
        isLikely = kind == .set || kind == .sortedSet
        shareDivisor = (isLikely ? 4 : 16) * (entry.expires ? 2 : 1)
    }
}

/// The bytes of each ``TagIndexClass`` in a store; all shards share the ledger.
final class TagIndexLedger: Sendable {
    private let byteCounts = InlineArray<8, Atomic<Int>> { _ in Atomic(0) }

    subscript(_ indexClass: TagIndexClass) -> Int { byteCounts[indexClass.number].load(ordering: .relaxed) }

    func add(_ byteCount: Int, to indexClass: TagIndexClass) {
        byteCounts[indexClass.number].add(byteCount, ordering: .relaxed)
    }

    /// Takes away what a shard had of each class, by its number.
    func subtract(_ sums: SIMD8<Int>) {
        for number in sums.indices { byteCounts[number].subtract(sums[number], ordering: .relaxed) }
    }
}

extension EntryTable {
    /// Whether an entry is evicted only as a last resort: a lease, or a lock or a tag index within its share.
    @inline(__always)
    func spares(_ entry: Entry, at now: WallTime) -> Bool {
        entry.isLeased(at: now) || isSparedLock(entry) || isSparedIndex(entry)
    }

    /// Whether the entry is a tag index whose class is within its share of the shard or, to allow for a large index, of the store.
    func isSparedIndex(_ entry: Entry) -> Bool {
        guard let indexClass = TagIndexClass(ofAnySize: entry) else { return false }
        let share = settings.equalShareInBytes * settings.shardCount / indexClass.shareDivisor
        guard !entry.isGrowable else {
            return pool.growableByteCount + shared.tagIndexes[indexClass] <= share
        }
        let (byteCount, limit) = (sums.tagIndexByteCounts[indexClass.number], budget.reachableLimitInBytes)
        return byteCount <= limit / indexClass.shareDivisor
            || byteCount <= limit / 4 * 3
                && shared.tagIndexes[indexClass] <= share
    }

    /// Whether eviction for a key space's limit spares the entry: sets and sorted sets may take half of that limit.
    func isSparedIndexOfKeySpace(_ entry: Entry) -> Bool {
        TagIndexClass(ofAnySize: entry)?.isLikely == true
            && shared.keySpaces.sparesIndexes(of: entry.keySpace)
    }
}

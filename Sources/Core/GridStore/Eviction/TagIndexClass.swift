import GridDeterminism
import Synchronization

/// Collections of one kind, with a TTL or without, as far as they may list the keys of a tag.
///
/// If such an index went before the keys that it lists, invalidating the tag would miss them. Nothing tells it from a collection that
/// holds data. So each class goes last only while it keeps to a share of the memory, and a flood of one leaves the others alone.
struct TagIndexClass {
    /// In `0..<8`.
    let number: Int
    /// Whether it is a set or a sorted set, as nearly all indexes are.
    let isLikely: Bool
    /// The class has one in so many bytes.
    let shareDivisor: Int

    @inline(__always)
    init?(of entry: Entry) {
        guard entry.isCollection, let kind = entry.collectionKind, !entry.isTombstone else { return nil }
        number = 2 * (Int(kind.rawValue) - 1) + (entry.expires ? 1 : 0)
        isLikely = kind == .set || kind == .sortedSet
        shareDivisor = (isLikely ? 4 : 16) * (entry.expires ? 2 : 1)
    }
}

/// What the places of each ``TagIndexClass`` take in a store; all shards share it.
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
    /// Whether an entry is evicted only as a last resort: a lease, or a tag index within its share.
    @inline(__always)
    func spares(_ entry: Entry, at now: WallTime) -> Bool { entry.isLeased(at: now) || isSparedIndex(entry) }

    /// The share is one of the shard or, so that a large index has it too, of the store.
    func isSparedIndex(_ entry: Entry) -> Bool {
        guard let indexClass = TagIndexClass(of: entry) else { return false }
        let (byteCount, limit) = (sums.tagIndexByteCounts[indexClass.number], budget.reachableLimitInBytes)
        return byteCount <= limit / indexClass.shareDivisor
            || byteCount <= limit / 4 * 3
                && shared.tagIndexes[indexClass]
                    <= settings.equalShareInBytes * settings.shardCount / indexClass.shareDivisor
    }

    /// The same when its key space is over its limit: sets and sorted sets may have half of that.
    func isSparedIndexOfKeySpace(_ entry: Entry) -> Bool {
        TagIndexClass(of: entry)?.isLikely == true && shared.keySpaces.sparesIndexes(of: entry.keySpace)
    }
}

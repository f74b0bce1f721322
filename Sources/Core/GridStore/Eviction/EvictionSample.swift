import Synchronization

/// A sample of the keys that a shard has evicted lately, which tells the ``ProbationShare`` what reads are missing.
///
/// Entries evicted from probation and evicted promoted entries have a table each. A table covers as many evictions as a twelfth of
/// the shard's entries: with a longer history, a loop over more keys than fit would look like a probation that is too short.
///
/// Readers use it without the lock of the shard. Two that race may count one miss twice, or lose a key.
///
/// Source: Megiddo, Modha, "ARC: A Self-Tuning, Low Overhead Replacement Cache" (FAST 2003), the lists B1 and B2.
struct EvictionSample: ~Copyable, Sendable {
    /// How many reads have missed evicted keys of each kind, scaled up from the sample.
    struct Misses {
        let newcomerCount: Int
        let promotedCount: Int
    }

    private static var tableSize: Int { 256 }

    /// How many cells a table would need for all keys; zero before the first eviction.
    private let cellCount = Atomic<UInt32>(0)
    private let newcomerMissCount = Atomic(0)
    private let promotedMissCount = Atomic(0)
    private let tags = InlineArray<512, Atomic<UInt16>> { _ in Atomic(0) }

    /// Adapts the sampling rate to the number of entries, once that has changed by more than a quarter.
    func resize(forEntryCount entryCount: Int) {
        let (wanted, present) = (max(1, entryCount / 12), Int(cellCount.load(ordering: .relaxed)))
        if abs(wanted - present) > present / 4 { cellCount.store(UInt32(wanted), ordering: .relaxed) }
    }

    func noteEviction(ofKey hash: UInt64, wasNewcomer: Bool) {
        guard let cell = cell(of: hash) else { return }
        tags[wasNewcomer ? cell : Self.tableSize + cell].store(Self.tag(of: hash), ordering: .relaxed)
    }

    @inline(never)
    func noteMiss(ofKey hash: UInt64) {
        guard let cell = cell(of: hash) else { return }
        if take(hash, from: cell) { newcomerMissCount.add(1, ordering: .relaxed) }
        if take(hash, from: Self.tableSize + cell) { promotedMissCount.add(1, ordering: .relaxed) }
    }

    /// The misses since the last call.
    func takeMisses() -> Misses {
        let count = max(Self.tableSize, Int(cellCount.load(ordering: .relaxed)))
        return Misses(
            newcomerCount: newcomerMissCount.exchange(0, ordering: .relaxed) * count / Self.tableSize,
            promotedCount: promotedMissCount.exchange(0, ordering: .relaxed) * count / Self.tableSize)
    }

    /// Keys are hashed to ``cellCount`` cells, of which only the first `tableSize` exist; the keys of those are the sample.
    private func cell(of hash: UInt64) -> Int? {
        let count = UInt64(cellCount.load(ordering: .relaxed))
        let cell = Int((UInt64(UInt32(truncatingIfNeeded: hash >> 16)) * count) >> 32)
        return count > 0 && cell < Self.tableSize ? cell : nil
    }

    private func take(_ hash: UInt64, from cell: Int) -> Bool {
        guard tags[cell].load(ordering: .relaxed) == Self.tag(of: hash) else { return false }
        tags[cell].store(0, ordering: .relaxed)
        return true
    }

    /// Never zero, which marks an empty cell.
    private static func tag(of hash: UInt64) -> UInt16 { UInt16(truncatingIfNeeded: hash) | 1 }
}

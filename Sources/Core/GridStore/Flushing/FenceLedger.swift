import GridIdentity
import GridVersioning
private import Synchronization

/// The flush fences of a store, and how many of the values behind them are still in memory; all shards share it.
final class FenceLedger: Sendable {
    private let stamps = InlineArray<16, Atomic<UInt64>> { _ in Atomic(0) }
    private let unsweptCounts = InlineArray<16, Atomic<Int>> { _ in Atomic(0) }
    private let changeCount = Atomic<UInt64>(0)

    var fences: FlushFences {
        FlushFences(
            stamps: stamps.indices.map { HybridTimestamp(packed: stamps[$0].load(ordering: .acquiring)) })
    }

    /// How often a fence has risen.
    var revision: UInt64 { changeCount.load(ordering: .acquiring) }

    /// The packed stamp up to which the entries of `space` are flushed, or 0.
    @inline(__always)
    func stamp(of space: KeySpace) -> UInt64 { stamps[Int(space.number)].load(ordering: .acquiring) }

    /// Whether an entry of `space` with this packed stamp is flushed.
    @inline(__always)
    func covers(_ stamp: UInt64, in space: KeySpace) -> Bool {
        let fence = self.stamp(of: space)
        return stamp <= fence && fence != 0
    }

    /// Whether `entry` is flushed; `unsweptFence` is that of its shard, and saves most readers from looking up the key space.
    @inline(__always)
    func hides(_ entry: Entry, behind unsweptFence: UInt64) -> Bool {
        _slowPath(entry.timestamp <= unsweptFence) && covers(entry.timestamp, in: entry.keySpace)
    }

    /// Raises a fence; all `heldCount` values of the key space count as flushed until the sweep has finished.
    func raise(_ space: KeySpace, to stamp: HybridTimestamp, heldCount: Int) {
        unsweptCounts[Int(space.number)].store(heldCount, ordering: .relaxed)
        stamps[Int(space.number)].max(stamp.packed, ordering: .releasing)
        changeCount.add(1, ordering: .releasing)
    }

    /// How many flushed values of a key space are in memory.
    func unsweptCount(of space: KeySpace) -> Int {
        max(0, unsweptCounts[Int(space.number)].load(ordering: .relaxed))
    }

    var unsweptCount: Int { KeySpace.all.reduce(0) { $0 + unsweptCount(of: $1) } }

    /// Records that a flushed value was removed from memory.
    func noteRemoval(from space: KeySpace) {
        unsweptCounts[Int(space.number)].subtract(1, ordering: .relaxed)
    }

    /// Records that no flushed value is left.
    func noteSwept() {
        for index in unsweptCounts.indices { unsweptCounts[index].store(0, ordering: .relaxed) }
    }
}

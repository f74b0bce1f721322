import GridDeterminism
import GridIdentity
private import Synchronization

/// Tracks the shards with many removal records, so that a store that cannot evict drops those before it has to refuse a write.
///
/// All shards of a store share it.
final class RemovalLedger: Sendable {
    /// For each key space a bit for each shard, by its number modulo 64.
    private let shardMasks = InlineArray<16, Atomic<UInt64>> { _ in Atomic(0) }

    func note(in space: KeySpace, ofShard number: Int) {
        let bit: UInt64 = 1 &<< number
        guard shardMasks[Int(space.number)].load(ordering: .relaxed) & bit == 0 else { return }
        shardMasks[Int(space.number)].bitwiseOr(bit, ordering: .relaxed)
    }

    /// Drops records, a shard at a time, while their key space is nearly full; no shard may be locked.
    @inline(never)
    func makeRoom(in store: ShardedStore, at now: WallTime) {
        guard store.shared.horizon.hasSeenRemovals else { return }
        for space in KeySpace.all {
            var mask = shardMasks[Int(space.number)].load(ordering: .relaxed)
            while mask != 0, Admission(of: store).isNearlyFull(space) {
                let first = mask.trailingZeroBitCount
                mask &= mask - 1
                shardMasks[Int(space.number)].bitwiseAnd(~(1 << first), ordering: .relaxed)
                for number in stride(from: first, to: store.shards.count, by: UInt64.bitWidth) {
                    store.shards[number].withLock { RemovalSweep.dropAll(of: space, in: &$0, at: now) }
                }
            }
        }
    }
}

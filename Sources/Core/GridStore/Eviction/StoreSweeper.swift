import GridCollections
import GridDeterminism

/// Takes the sweep from shard to shard, and lets them exchange memory after each round.
struct StoreSweeper: ~Copyable, Sendable {
    private let shardIndex = Locked(0)

    func sweep(
        _ store: ShardedStore, budget: Int, at now: WallTime
    ) -> SweepResult {
        var result = SweepResult()
        shardIndex.withLock { index in
            while result.visitedCount < budget, !result.didCompleteRound {
                let hasMore = store.shards[index].withLock {
                    $0.sweep(budget: budget, at: now, result: &result)
                }
                if hasMore { continue }
                index = (index + 1) % store.shards.count
                result.didCompleteRound = index == 0
            }
            guard result.didCompleteRound else { return }
            store.memory.exchange(at: now)
            if store.shards.allSatisfy({ $0.directory.unsweptFence == 0 }) { store.shared.fences.noteSwept() }
        }
        // The tombstones of expired values take memory.
        store.memory.repayOverdraft(at: now)
        // A round is complete only once all freed memory has been returned to the operating system.
        if store.memory.pool.giveBack() { result.didCompleteRound = false }
        return result
    }

    /// Calls `body` while no sweep runs.
    func pausing(_ body: () -> Bool) -> Bool { shardIndex.withLock { _ in body() } }
}

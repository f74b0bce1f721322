import GridDeterminism

/// How short of memory a shard is.
struct MemoryPressure {
    /// How many entries had to go, for a million that are there.
    let evictionRate: Int
    /// Whether many of them came back: with more memory they would still be there.
    let isRegretted: Bool
}

/// How shards share the memory limit of their store.
///
/// A shard takes what it needs from the reserve, a page at a time. What it does not need any more goes back with each sweep.
/// When the reserve is empty, a shard evicts within what it has, and after each round of sweeping the one in which entries have
/// to go soonest gets a few pages of another. So entries stay about as long as if all shards were one.
extension Shard {
    /// How much changes hands at a time: so little that nobody waits for long.
    var sharedStepByteCount: Int { 16 * arena.pageByteCount }

    /// What a shard keeps in any case: the largest value has room beside index and tables as they are, and half of the memory is
    /// for entries at least.
    var leastLimitInBytes: Int {
        // A quarter is for the index, which may grow. A 32nd is for what eviction remembers.
        max(
            (settings.largestValueEntryByteCount + 2) / 3 * 4, 2 * index.byteCount,
            (fixedByteCount + settings.largestValueEntryByteCount) * 32 / 31 + 1)
    }

    /// What others could have if need be.
    var spareByteCount: Int { max(0, budget.limitInBytes - leastLimitInBytes) }

    /// Gives back what is not in use.
    mutating func releaseMemory() { budget.release(downTo: leastLimitInBytes) }

    /// How short of memory the shard was since the last call.
    mutating func takePressure() -> MemoryPressure {
        let evictionCount = Int(counters.evictionCount - counters.comparedEvictionCount)
        let returnCount = Int(counters.returnCount - counters.comparedReturnCount)
        counters.comparedEvictionCount = counters.evictionCount
        counters.comparedReturnCount = counters.returnCount
        return MemoryPressure(
            evictionRate: evictionCount * 1_000_000 / (liveEntryCount + 1),
            isRegretted: returnCount > evictionCount / 8)
    }

    /// Gives up a little of what was not used lately, or of anything if that `isRegretted` elsewhere; returns how much.
    mutating func giveMemory(isRegretted: Bool, at now: WallTime) -> Int {
        let byteCount = min(spareByteCount, sharedStepByteCount)
        if isRegretted {
            _ = evict(for: .bytes(byteCount), at: now)
        } else {
            dropUnused(byteCount: byteCount, at: now)
        }
        return budget.release(downTo: budget.limitInBytes - byteCount)
    }

    /// Comes closer to a lower limit; returns whether there is more to do.
    mutating func approach(limitInBytes target: Int, at now: WallTime) -> Bool {
        let step = min(budget.limitInBytes - target, sharedStepByteCount)
        // An index that has grown in between may leave no room.
        guard step > 0, evict(for: .bytes(step), at: now) else { return false }
        budget.release(downTo: budget.limitInBytes - step)
        return budget.limitInBytes > target
    }

    /// Adapts to what an equal share is after the limit of the store has changed.
    mutating func setEqualShare(_ byteCount: Int) {
        settings.equalShareInBytes = byteCount
        budget.claim(limitInBytes: min(byteCount, leastLimitInBytes))
    }
}

private import GridCollections
package import GridDeterminism
private import Synchronization

// How the memory limit changes while the store is used, and how it is shared.
extension ShardedStore {
    /// What index, pages, large entries and what is set aside may take together.
    package var memoryLimitInBytes: Int { memoryLimit.load(ordering: .relaxed) }

    /// The limits that ``setMemoryLimit(_:at:)`` takes at the moment.
    ///
    /// The largest value has to fit into each shard beside the index as it is.
    package var possibleMemoryLimits: ClosedRange<Int> {
        let least = shards.reduce(0) { sum, shard in sum + shard.withLock { $0.leastLimitInBytes } }
        return least...max(least, StoreConfiguration.maximumShardByteCount * shards.count)
    }

    /// Changes the limit; a lower one evicts what is above it, a few pages at a time, so that nobody waits for long.
    ///
    /// - Returns: whether the limit is one of ``possibleMemoryLimits``; otherwise nothing has changed.
    /// - Complexity: O(what is evicted).
    package func setMemoryLimit(_ byteCount: Int, at now: WallTime) -> Bool {
        guard possibleMemoryLimits.contains(byteCount) else { return false }
        reserve.add(byteCount - memoryLimit.exchange(byteCount, ordering: .relaxed))
        greatestMemoryLimit.max(byteCount, ordering: .relaxed)
        for shard in shards {
            shard.withLock { state in
                state.releaseMemory()
                // Whoever changes the limit meanwhile wants another one.
                state.setEqualShare(memoryLimitInBytes / shards.count)
            }
        }
        if reserve.byteCount < 0 { refillReserve(at: now) }
        while memory.giveBack() {}
        return true
    }

    /// Has the limit cover so many bytes that the node holds elsewhere, and the digests, until the next call; evicts if need be.
    ///
    /// Together they get a quarter of the limit at most, and nothing of what a shard keeps in any case.
    ///
    /// - Complexity: O(shards + what is evicted).
    package func setAside(byteCount: Int, at now: WallTime) {
        let digestByteCount = shards.reduce(0) { sum, shard in sum + shard.withLock { $0.digests.byteCount } }
        let wanted = min(byteCount + digestByteCount, memoryLimitInBytes / 4)
        asideByteCount.withLock { aside in
            reserve.add(aside - wanted)
            if reserve.byteCount < 0 { refillReserve(at: now) }
            let missing = min(wanted, max(0, -reserve.byteCount))
            reserve.add(missing)
            aside = wanted - missing
        }
    }

    /// Lets every shard give up the same part of what it can spare, so that the reserve is not below zero any more.
    private func refillReserve(at now: WallTime) {
        let spare = shards.reduce(0) { sum, shard in sum + shard.withLock { $0.spareByteCount } }
        // In 1,024ths.
        let keptPart = max(0, 1_023 + reserve.byteCount * 1_024 / max(1, spare))
        for shard in shards {
            let target = shard.withLock { state in
                state.budget.limitInBytes - state.spareByteCount + state.spareByteCount / 1_024 * keptPart
            }
            while reserve.byteCount < 0, shard.withLock({ $0.approach(limitInBytes: target, at: now) }) {}
        }
    }

    /// Lets the shard in which entries have to go soonest have a little of another one, in which they stay at least twice as long.
    ///
    /// `giverIndex` is the shard that was asked last time: they take turns.
    func exchangeMemory(after giverIndex: inout Int, at now: WallTime) {
        let pressures = shards.map { shard in shard.withLock { $0.takePressure() } }
        var taker = 0
        for index in shards.indices where pressures[index].evictionRate > pressures[taker].evictionRate {
            taker = index
        }
        for offset in 1...shards.count {
            let index = (giverIndex + offset) % shards.count
            guard pressures[index].evictionRate < pressures[taker].evictionRate / 2 else { continue }
            let byteCount = shards[index].withLock { shard in
                shard.spareByteCount == 0
                    ? nil : shard.giveMemory(isRegretted: pressures[taker].isRegretted, at: now)
            }
            guard let byteCount else { continue }
            shards[taker].withLock { shard in _ = shard.budget.findRoom(for: byteCount) }
            giverIndex = index
            return
        }
    }
}

import GridCollections
import GridDeterminism
import Synchronization

/// How shards share the memory limit of their store.
///
/// A shard takes memory from the reserve a page at a time, and each sweep returns its unused memory. When the reserve is empty, a
/// shard evicts within its own memory, and after each sweep round the shard with the highest eviction rate gets a few pages of
/// another shard. That is too slow for a burst of keys with one hash tag. So a shard whose unread victims are much younger than
/// another's takes that one's memory at once. Entries thus stay about as long as if all shards were one.
///
/// No memory is held back for a shard. Up to its guarantee, which has room for the largest value, a shard overdraws an empty reserve instead
/// of evicting. The writer repays the overdraft from other shards after unlocking its own. A shard with pinned entries also overdraws beyond
/// its guarantee; if no other shard can repay that, the store stays above its limit and ``Admission`` refuses writes.
///
/// A lowered limit may leave each shard less than the largest value takes. A shard then borrows the room for such a value from the others.
struct MemoryLimit: ~Copyable, Sendable {
    let pool: MemoryPool
    private let shards: [LockedShard]
    private let reserve: MemoryReserve
    private let limit: Atomic<Int>
    private let greatestLimit: Atomic<Int>
    /// The part of the limit that is for other things than entries and their index.
    private let asideByteCount = Locked(0)
    private let wantedAside = Atomic(0)
    /// The shard that last gave memory to another one; shards take turns.
    private let giverIndex = Atomic(0)

    /// Takes charge of shards that were each given an equal share of `limitInBytes`.
    init(_ limitInBytes: Int, shards: [LockedShard], reserve: MemoryReserve, pool: MemoryPool) {
        self.pool = pool
        self.shards = shards
        self.reserve = reserve
        limit = Atomic(limitInBytes)
        greatestLimit = Atomic(limitInBytes)
        // The remainder of the division into equal shares goes to the reserve.
        reserve.add(limitInBytes % shards.count)
    }

    var limitInBytes: Int { limit.load(ordering: .relaxed) }

    /// The bytes of the limit that are requested for things other than entries and their index.
    var wantedAsideByteCount: Int { wantedAside.load(ordering: .relaxed) }

    /// The highest limit that there was.
    var greatestLimitInBytes: Int { greatestLimit.load(ordering: .relaxed) }

    /// How far the limit can be lowered at the moment.
    var leastLimitInBytes: Int {
        let needs = shards.map { shard in
            shard.withLock { (value: $0.table.leastLimitInBytes, share: $0.table.leastShareInBytes) }
        }
        let (largestValue, share) = (needs.map(\.value).max() ?? 0, needs.map(\.share).max() ?? 0)
        return min(needs.reduce(0) { $0 + $1.value }, max(2 * largestValue, share * shards.count))
    }

    func setLimit(_ byteCount: Int) {
        reserve.add(byteCount - limit.exchange(byteCount, ordering: .relaxed))
        greatestLimit.max(byteCount, ordering: .relaxed)
        for shard in shards {
            shard.withLock { state in
                state.table.releaseMemory()
                // Reads the limit again, because another thread may have changed it meanwhile.
                state.table.setEqualShare(limitInBytes / shards.count)
            }
        }
    }

    func evictToLimit(at now: WallTime) {
        if reserve.byteCount < 0 { refillReserve(at: now) }
        if reserve.byteCount < 0, pool.growableByteCount > 0 {
            var debt = Int.max
            collectBeyondGuarantees(&debt, at: now)
        }
        while pool.giveBack() {}
    }

    func setAside(byteCount: Int, at now: WallTime) {
        let digestByteCount = shards.sum { $0.table.digests.byteCount }
        let wanted = min(byteCount + digestByteCount, limitInBytes / 4)
        pool.limitCharge(to: limitInBytes / 4 * 3 - wanted)
        wantedAside.store(wanted, ordering: .relaxed)
        asideByteCount.withLock { aside in
            reserve.add(aside - wanted)
            if reserve.byteCount < 0 { refillReserve(at: now) }
            let missing = min(wanted, max(0, -reserve.byteCount))
            reserve.add(missing)
            aside = wanted - missing
        }
        if reserve.byteCount >= 0 { reserve.forgetUnpaid() }
    }

    /// Repays any overdraft by evicting; call it after every operation that may allocate, with no shard locked.
    @inline(__always)
    func repayOverdraft(at now: WallTime) {
        if _slowPath(reserve.hasOverdraft) { repay(at: now) }
    }

    /// Repays no more than the overdraft, so that a writer does not wait until a lowered limit is reached.
    @inline(never)
    private func repay(at now: WallTime) {
        var debt = reserve.takeOverdraft()
        if reserve.takeOwedUnread() { collectUnread(&debt, at: now) }
        // A shard that repaid its own loan would evict the entry that it has borrowed for.
        let borrowers = shards.filter { shard in shard.withLock { takeLoan(of: &$0) } }.map(\.number)
        func kept(_ byteCount: Int, by shard: inout Shard) -> Int {
            borrowers.contains(shard.table.number) ? shard.table.leastLimitInBytes : byteCount
        }
        collect(&debt, at: now) { kept($0.table.keptLimitInBytes, by: &$0) }
        guard debt > 0 else { return }
        asideByteCount.withLock { aside in
            let byteCount = min(aside, debt)
            reserve.add(byteCount)
            aside -= byteCount
            debt -= byteCount
        }
        collect(&debt, at: now) { kept($0.table.guaranteeInBytes, by: &$0) }
        collectBeyondGuarantees(&debt, at: now)
        if debt > 0 { reserve.noteUnpaid(debt) }
    }

    /// Large tables can make the guarantees add up to more than the limit, and growable entries may take half of it.
    private func collectBeyondGuarantees(_ debt: inout Int, at now: WallTime) {
        collectGrowable(&debt, leaving: limitInBytes / 2, at: now)
        collect(&debt, at: now) { _ in 0 }
        collectGrowable(&debt, leaving: 0, at: now)
    }

    /// Pays off `debt` with growable entries while they take more than `kept` bytes, beginning with those that are not in use.
    private func collectGrowable(_ debt: inout Int, leaving kept: Int, at now: WallTime) {
        for isGentle in [true, false] {
            for shard in shards {
                while min(debt, -reserve.byteCount) > 0, pool.growableByteCount > kept,
                    shard.withLock({ $0.evictGrowableEntry(isGentle: isGentle, at: now) })
                {}
            }
        }
        debt = min(debt, -reserve.byteCount)
    }

    /// Pays off `debt` with the oldest unread entries; it takes a whole step, which serves the next writes too.
    private func collectUnread(_ debt: inout Int, at now: WallTime) {
        for _ in shards.indices {
            guard let giver = findOldestUnread(), min(debt, -reserve.byteCount) > 0 else { return }
            debt -= giver.withLock {
                $0.approach(limitInBytes: $0.table.keptLimitInBytes, isOfUnread: true, at: now)
            }
        }
    }

    /// Returns the shard with the oldest unread entries, and tells the others their age.
    @discardableResult
    private func findOldestUnread() -> LockedShard? {
        let oldest = shards.compactMap { shard in
            shard.withLock { $0.unreadTime }.map { (shard: shard, time: $0) }
        }
        .min { $0.time < $1.time }
        reserve.noteOldestUnread(oldest?.time)
        return oldest?.shard
    }

    /// Whether a shard has borrowed; the loan stays noted if its overdraft is left to a later call.
    private func takeLoan(of shard: inout Shard) -> Bool {
        guard shard.table.hasLoan else { return false }
        shard.table.hasLoan = reserve.hasOverdraft
        shard.table.renewGuarantee()
        return true
    }

    /// Pays off `debt` with what shards have beyond their `kept` bytes, beginning with the one that has most.
    private func collect(_ debt: inout Int, at now: WallTime, leaving kept: (inout Shard) -> Int) {
        debt = min(debt, -reserve.byteCount)
        guard debt > 0 else { return }
        var richest = (number: 0, surplus: 0)
        for shard in shards {
            let surplus = shard.withLock { $0.table.budget.limitInBytes - kept(&$0) }
            if surplus > richest.surplus { richest = (shard.number, surplus) }
        }
        var passedShardCount = 0
        while debt > 0, passedShardCount < shards.count {
            let byteCount = shards[(richest.number + passedShardCount) % shards.count].withLock { shard in
                let target = max(kept(&shard), shard.table.budget.limitInBytes - debt)
                return shard.approach(limitInBytes: target, at: now)
            }
            if byteCount == 0 { passedShardCount += 1 }
            debt = min(debt - byteCount, -reserve.byteCount)
        }
    }

    /// Takes the same fraction of its spare memory from every shard, until the reserve is no longer negative.
    private func refillReserve(at now: WallTime) {
        let spare = shards.sum { $0.table.spareByteCount }
        // In 1,024ths.
        let keptPart = max(0, 1_023 + reserve.byteCount * 1_024 / max(1, spare))
        for shard in shards {
            let target = shard.withLock { state in
                let spare = state.table.spareByteCount
                return state.table.budget.limitInBytes - spare + spare / 1_024 * keptPart
            }
            while reserve.byteCount < 0, shard.withLock({ $0.approach(limitInBytes: target, at: now) }) > 0 {}
        }
    }

    /// Moves a little memory to the shard with the highest eviction rate, from a shard with less than half that rate.
    func exchange(at now: WallTime) {
        findOldestUnread()
        let pressures = shards.map { shard in shard.withLock { $0.takePressure() } }
        var taker = 0
        for index in shards.indices where pressures[index].evictionRate > pressures[taker].evictionRate {
            taker = index
        }
        for offset in 1...shards.count {
            let index = (giverIndex.load(ordering: .relaxed) + offset) % shards.count
            guard pressures[index].evictionRate < pressures[taker].evictionRate / 2 else { continue }
            let byteCount = shards[index].withLock { shard in
                shard.table.spareByteCount == 0
                    ? nil : shard.giveMemory(isRegretted: pressures[taker].isRegretted, at: now)
            }
            guard let byteCount else { continue }
            shards[taker].withLock { shard in _ = shard.table.budget.findRoom(for: byteCount) }
            return giverIndex.store(index, ordering: .relaxed)
        }
    }

    /// `mayExceed`: whether pinned entries may keep the store above its limit.
    func checkInvariants(mayExceed: Bool = false) {
        let sum =
            reserve.byteCount + asideByteCount.withLock { $0 } + pool.chargedByteCount
            + pool.growableByteCount
            + shards.sum { $0.table.budget.limitInBytes }
        precondition(
            (mayExceed || reserve.byteCount >= 0) && sum == limitInBytes,
            "the shards and the reserve, \(reserve.byteCount) bytes, have \(sum), not \(limitInBytes)")
        pool.checkInvariants()
    }
}

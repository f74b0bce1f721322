import GridDeterminism
import GridVersioning

/// How short of memory a shard is.
struct MemoryPressure {
    /// How many entries were evicted per million live entries.
    let evictionRate: Int
    /// Whether many evicted keys were written again (ghost hits), so that more memory would have helped.
    let isRegretted: Bool
}

/// How memory is found when the limit is reached.
///
/// Tombstones are evicted first, while they exceed their share. Then the oldest *newcomers*, the entries on ``Probation``, are
/// promoted or evicted while they exceed their ``ProbationShare``. Then a CLOCK hand passes over the pages: it evicts the entries
/// that were not used since its last visit, and clears the reference bit of the others. It visits whole pages, and moves the
/// survivors into other pages, so pages become free for other sizes. Where gaps are many, ``Compaction`` comes first. The cost of
/// clearing bits is amortised over the uses that set them. Counters and ``HotEntries`` get ``Reprieves``, and locks and tag indexes are evicted last (see
/// ``LockClass`` and ``TagIndexClass``). Entries that the ``EvictionScope`` pins are only ever moved.
///
/// Source: Corbató, "A Paging Experiment with the Multics System" (1968), for the hand.
struct Evictor {
    /// What memory is wanted for.
    enum MemoryNeed {
        /// A place of a size class, in a page that exists or in a new one.
        case place(sizeClass: Int)
        /// So many bytes from the budget.
        case bytes(Int)
    }

    /// Which entries are dropped from a page, besides expired values and tombstones past their grace period.
    private enum Pressure {
        /// Tombstones.
        case slight
        /// Entries that were not used lately, except those on probation, which are handled separately.
        case gentle
        /// The coldest entries on a page that serves the wanted size class; on other pages, all but tombstones, leases, and spared locks and tag indexes.
        case strong
        /// All.
        case extreme
    }

    /// How far eviction trusts the wall clock beyond the last sweep; entries that expire later do not count as expired.
    ///
    /// Sweeps use a clock that ignores accidental jumps, whereas writes have only the wall clock.
    private static var longestSweepInterval: Duration { .seconds(60) }

    /// How many entries a write visits under `gentle` pressure before the pressure rises, which bounds the write's latency.
    private static var gentleEntryCount: Int { 4_096 }

    /// After this many rounds of the hand, no reference bit and no reprieve is left.
    static var gentleRoundCount: Int { 6 }

    /// How many reprieves one write grants at most, which bounds its latency in a shard full of counters.
    private static var maximumReprieveCount: Int { 65_536 }

    /// How many newcomers are promoted or evicted at a time: a few more than needed, for the writes that follow.
    private static var judgedCount: Int { 16 }

    /// Only the counts of evictions, expirations and ghost hits are used.
    private(set) var counts = StoreStatistics()
    /// The counts at the last call of ``takePressure(liveEntryCount:)``.
    private var compared = (evictionCount: UInt64(0), ghostHitCount: UInt64(0))
    private var probation = Probation()
    private var share = ProbationShare()
    private var reprieves = Reprieves()
    private var compaction = Compaction()
    /// How many reprieves were granted since the search for room began.
    private var reprieveCount = 0
    /// What time it was at the last sweep, if there was one.
    private var sweptAt: WallTime?
    /// The page at which eviction goes on.
    private var handPageNumber = 0
    /// Whether the hand has yet to pass all entries from before the first eviction; they are older than every newcomer.
    private var isInFirstRound = true
    /// The page at which the search for newcomers outside the queue continues.
    private var unqueuedHandPageNumber = 0
    /// The page at which the eviction of tombstones goes on.
    private var tombstoneHandPageNumber = 0
    /// The page at which the removal of flushed entries goes on.
    private var flushedPageNumber = 0

    /// When the latest victim that was never used had been written; `nil` before the first.
    private var unreadVictimTime: WallTime?
    private var victimPageNumber: Int?

    /// The bytes of the budget that the evictor uses.
    var byteCount: Int { probation.byteCount }

    mutating func noteSweep(at now: WallTime) { sweptAt = now }

    /// Whether an entry expires so soon after the last sweep that a wall clock which has passed its expiry is not far off.
    ///
    /// The bound is tighter for a collection, because its tombstone replaces the copies of the other owners too.
    func trustsExpiry(of entry: Entry) -> Bool {
        let lead = entry.isCollection ? .seconds(2) : Self.longestSweepInterval
        return sweptAt.map { entry.isExpired(at: $0 + lead) } ?? true
    }

    /// Resets the evictor after all entries were removed; the statistics are kept.
    mutating func removeAll() {
        handPageNumber = 0
        (isInFirstRound, unreadVictimTime) = (true, nil)
        unqueuedHandPageNumber = 0
        tombstoneHandPageNumber = 0
        probation = Probation()
        share = ProbationShare()
        reprieves = Reprieves()
    }

    /// How short of memory the shard was since the last call.
    mutating func takePressure(liveEntryCount: Int) -> MemoryPressure {
        let evictionCount = Int(counts.evictionCount - compared.evictionCount)
        let ghostHitCount = Int(counts.ghostHitCount - compared.ghostHitCount)
        compared = (counts.evictionCount, counts.ghostHitCount)
        return MemoryPressure(
            evictionRate: evictionCount * 1_000_000 / (liveEntryCount + 1),
            isRegretted: ghostHitCount > evictionCount / 8)
    }

    /// The largest entry for which there can be room at the moment.
    func largestEntryByteCount(in table: borrowing EntryTable) -> Int {
        let limit = table.budget.reachableLimitInBytes
        // Probation tables that do not suit the limit are resized before a write is refused, so their new size counts.
        let probationByteCount =
            probation.suits(limitInBytes: limit)
            ? probation.byteCount : Probation.byteCount(limitInBytes: limit, entryCount: table.index.count)
        let rest = limit - table.fixedByteCount - probationByteCount - SizeClasses.granuleByteCount
        return min(table.settings.maximumEntryByteCount, rest)
    }

    // MARK: Making room

    /// Takes a place, and evicts for it if need be.
    ///
    /// Any other entry may have been moved or evicted afterwards.
    mutating func allocate(byteCount: Int, at now: WallTime, _ table: inout EntryTable) -> EntryReference? {
        if let place = table.freePlace(byteCount: byteCount) { return place }
        let sizeClass = table.arena.classes.sizeClass(forByteCount: byteCount)
        let need = sizeClass.map(MemoryNeed.place) ?? .bytes(EntryArena.rounded(byteCount))
        guard secure(need, at: now, &table) else { return nil }
        return table.freePlace(byteCount: byteCount)
    }

    /// Makes sure that one reference of a slot can be inserted, and if possible that one bucket can be split.
    mutating func prepareIndex(forSlot slot: UInt16, at now: WallTime, _ table: inout EntryTable) -> Bool {
        let buckets = table.directory.table(ofSlot: slot)
        while table.index.availableOverflowCount < table.index.neededOverflowCount(in: buckets) {
            guard !table.directory.overflows.addPage(budget: &table.budget) else { continue }
            guard secure(.bytes(table.directory.overflows.growthByteCount), at: now, &table) else {
                return false
            }
        }
        while buckets.homeCount == buckets.homes.capacity {
            guard !table.addHomePage(to: buckets) else { break }
            guard secure(.bytes(buckets.homes.growthByteCount), at: now, &table) else {
                return buckets.homeCount > 0
            }
        }
        table.index.open(buckets)
        return true
    }

    /// Finds memory for a write.
    ///
    /// The shard overdraws instead of evicting if another one has much older unread entries. With pinned entries the write was
    /// admitted, so it also overdraws if it cannot evict enough.
    private mutating func secure(_ need: MemoryNeed, at now: WallTime, _ table: inout EntryTable) -> Bool {
        let byteCount = if case .bytes(let byteCount) = need { byteCount } else { table.arena.pageByteCount }
        let (cost, reserve) = (table.arena.cost(ofPage: byteCount), table.shared.reserve)
        if let unreadVictimTime, reserve.hasUnread(muchOlderThan: unreadVictimTime, at: now),
            !isMet(need, &table)
        {
            reserve.oweUnread()
            if table.budget.overdraw(for: cost) { return true }
        }
        return evict(for: need, at: now, &table)
            || table.scope != .allKeys && table.budget.overdraw(for: cost)
    }

    /// Evicts until `need` can be met, with `isOfUnread` only entries that were never used; returns whether it can.
    mutating func evict(
        for need: MemoryNeed, isOfUnread: Bool = false, at wall: WallTime, _ table: inout EntryTable
    ) -> Bool {
        if isMet(need, &table) { return true }
        let now = sweptAt.map { min(wall, $0 + Self.longestSweepInterval) } ?? wall
        if !probation.suits(limitInBytes: table.budget.reachableLimitInBytes), table.hasEvictableValues {
            resizeProbation(at: now, &table)
        }
        table.directory.evictions.resize(forEntryCount: table.liveEntryCount)
        share.adapt(to: table.directory.evictions.takeMisses(), entryCount: table.liveEntryCount)
        return isOfUnread ? dropUnread(for: need, at: now, &table) : makeRoom(for: need, at: now, &table)
    }

    /// About when the unread entries that would be evicted next were written; `nil` if there are none.
    func unreadTime(in table: borrowing EntryTable) -> WallTime? {
        guard isInFirstRound || table.sums.probationByteCount > 0, table.hasEvictableValues else {
            return nil
        }
        var first = ArenaPosition()
        return unreadVictimTime ?? table.arena.nextEntry(from: &first)?.0.version.timestamp.wall
    }

    private mutating func dropUnread(for need: MemoryNeed, at now: WallTime, _ table: inout EntryTable)
        -> Bool
    {
        let formerCount = counts.evictionCount
        var visitedCount = 0
        reprieveCount = 0
        while visitedCount < Self.gentleEntryCount, unreadTime(in: table) != nil {
            if closeGaps(for: need, &table) || isMet(need, &table) { return true }
            // In its second round the hand would evict entries in use, whose reference bits it has just cleared.
            if isInFirstRound, table.arena.firstPage(from: handPageNumber, where: { $0.use != .none }) == nil
            {
                isInFirstRound = false
            }
            visitedCount +=
                1
                + (isInFirstRound
                    ? visitNextPage(.gentle, for: need, at: now, &table) : judgeNewcomers(at: now, &table))
            // Newcomers lie scattered, and only a whole page is of use to another shard.
            if let number = victimPageNumber.take(), number < table.arena.pageCount, !isMet(need, &table),
                table.arena.pages[number].use != .mixed
            {
                evacuate(page: number, &table)
            }
        }
        // A shard that has found nothing must not be asked again at once.
        if counts.evictionCount == formerCount { unreadVictimTime = now }
        return isMet(need, &table)
    }

    /// Looks at a few thousand entries, or at pages worth twice the need if that is more, except when tombstones
    /// are in the way.
    private mutating func makeRoom(for need: MemoryNeed, at now: WallTime, _ table: inout EntryTable) -> Bool
    {
        var swept = SweepResult()
        while swept.visitedCount < Self.gentleEntryCount,
            !sweepFlushed(budget: swept.visitedCount + 1, result: &swept, &table)
        {
            if isMet(need, &table) { return true }
        }
        dropTombstones(for: need, at: now, &table)
        var gentlePageCount = 2
        if case .bytes(let byteCount) = need {
            gentlePageCount += 2 * (byteCount / table.arena.pageByteCount)
        }
        var entryCount = 0
        var pageCount = 0
        reprieveCount = 0
        // Among pinned entries the hand finds only gaps and what has expired.
        let gentleEntryCount = Self.gentleEntryCount / (table.hasEvictableValues ? 1 : 8)
        while entryCount - reprieveCount < gentleEntryCount || pageCount < gentlePageCount,
            pageCount < Self.gentleRoundCount * table.arena.pageCount
        {
            if closeGaps(for: need, &table) { return true }
            // Newcomers are of many sizes; a few more of them often have the one that is needed.
            for _ in 0..<4 where hasManyNewcomers(&table) {
                entryCount += judgeNewcomers(at: now, &table)
                if isMet(need, &table) { return true }
            }
            if isMet(need, &table) { return true }
            entryCount += visitNextPage(.gentle, for: need, at: now, &table)
            pageCount += 1
        }
        for pressure in [Pressure.strong, .extreme] {
            for _ in 0..<table.arena.pageCount {
                if isMet(need, &table) { return true }
                guard table.hasEvictableValues else { return false }
                _ = visitNextPage(pressure, for: need, at: now, &table)
            }
        }
        return isMet(need, &table)
    }

    /// Drops what is not in use, until there is room for `byteCount` bytes or twice as much was looked at.
    mutating func dropUnused(byteCount: Int, at now: WallTime, _ table: inout EntryTable) {
        reprieveCount = 0
        for _ in 0..<2 * byteCount / table.arena.pageByteCount where !isMet(.bytes(byteCount), &table) {
            if closeGaps(for: .bytes(byteCount), &table) { return }
            if hasManyNewcomers(&table) { _ = judgeNewcomers(at: now, &table) }
            _ = visitNextPage(.gentle, for: .bytes(byteCount), at: now, &table)
        }
    }

    /// Drops the tombstones of one page after the other, until `need` can be met or they take no more than their part.
    private mutating func dropTombstones(for need: MemoryNeed, at now: WallTime, _ table: inout EntryTable) {
        // With pinned entries, tombstones get a 16th of the memory: half of the eighth that ``Admission`` withholds from clients.
        let limitInBytes = table.tombstoneLimitInBytes / (table.scope == .allKeys ? 1 : 4)
        while table.sums.tombstoneByteCount > limitInBytes, !isMet(need, &table),
            let number = table.arena.nextPage(
                from: tombstoneHandPageNumber, where: { $0.ends.deletion != .max })
        {
            tombstoneHandPageNumber = number + 1
            table[endsOfPage: number].deletion = .max
            visit(page: number, under: .slight, for: need, at: now, &table)
        }
    }

    /// Whether newcomers exceed their share, and so are to be promoted or evicted first.
    ///
    /// Very small ones are limited to the queue's capacity unless misses have raised the share, because unqueued ones are costly to find.
    private func hasManyNewcomers(_ table: inout EntryTable) -> Bool {
        guard !isInFirstRound else { return false }
        return table.sums.probationByteCount > share.byteCount(of: table.budget.reachableLimitInBytes)
            || probation.isCrowded && !share.isRaised
    }

    /// Whether memory is there for `need`, after everything was freed that can be.
    private func isMet(_ need: MemoryNeed, _ table: inout EntryTable) -> Bool {
        // Waiting for a reader is better than evicting what others want to read.
        table.waitForPlaces()
        return switch need {
        case .place(let sizeClass):
            table.arena.hasPlace(ofClass: sizeClass)
                || table.budget.findRoom(for: table.arena.cost(ofPage: table.arena.pageByteCount))
        case .bytes(let byteCount):
            table.budget.findRoom(for: table.arena.cost(ofPage: byteCount))
        }
    }

    /// Visits the page at the hand and moves the hand on; returns how many entries it looked at.
    private mutating func visitNextPage(
        _ pressure: Pressure, for need: MemoryNeed, at now: WallTime, _ table: inout EntryTable
    ) -> Int {
        guard let number = table.arena.nextPage(from: handPageNumber, where: { $0.use != .none }) else {
            return 0
        }
        if number < handPageNumber, probation.isActive {
            isInFirstRound = false
            table.directory.hotThreshold.endRound(limitInBytes: table.budget.reachableLimitInBytes)
        }
        handPageNumber = number + 1
        if pressure != .gentle, table.scope != .allKeys, table[endsOfPage: number].expiry == .max { return 0 }
        let entryCount = table.arena.occupiedCount(ofPage: number)
        visit(page: number, under: pressure, for: need, at: now, &table)
        return entryCount
    }

    /// Drops entries of a page, and moves the others elsewhere if that helps.
    private mutating func visit(
        page number: Int, under pressure: Pressure, for need: MemoryNeed, at now: WallTime,
        _ table: inout EntryTable
    ) {
        if pressure == .strong, case .place(let sizeClass) = need,
            table.arena.serves(sizeClass, page: number)
        {
            while dropColdestEntry(ofPage: number, at: now, &table), !isMet(need, &table) {}
        } else {
            var placeIndex = 0
            while let (entry, reference) = table.arena.nextEntry(inPage: number, from: &placeIndex) {
                if shouldDrop(entry, under: pressure, at: now, &table) { drop(reference, at: now, &table) }
            }
        }
        guard !isMet(need, &table) else { return }
        // There is nearly always free memory for a mixed page, so the hand would move every entry in every round.
        if table.arena.pages[number].use != .mixed || table.arena.pages[number].isSparse {
            evacuate(page: number, &table)
        }
    }

    /// Drops a value, and counts it as expired or as evicted.
    mutating func dropValue(
        _ entry: Entry, at reference: EntryReference, now: WallTime, _ table: inout EntryTable
    ) {
        if entry.isExpired(at: now) { counts.expirationCount += 1 } else { counts.evictionCount += 1 }
        drop(reference, at: now, &table)
    }

    /// Removes an entry for lack of room.
    private mutating func drop(_ reference: EntryReference, at now: WallTime, _ table: inout EntryTable) {
        let entry = table.arena.entry(at: reference)
        guard !table.isFlushed(entry) else { return table.remove(reference) }
        table.noteEviction(of: entry, at: now)
        table.tell(entry.isExpired(at: now) ? .expired : .evicted, of: entry)
        let fingerprint = table.fingerprint(of: entry)
        if probation.isActive, !entry.isTombstone, !entry.isExpired(at: now) {
            let isNewcomer = isInFirstRound || entry.marks.contains(.newcomer)
            if isNewcomer {
                probation.remember(fingerprint.hash)
                unreadVictimTime = entry.version.timestamp.wall
                victimPageNumber = table.arena.pageNumber(of: reference)
            }
            table.directory.evictions.noteEviction(ofKey: fingerprint.hash, wasNewcomer: isNewcomer)
        }
        table.remove(reference, fingerprint)
    }

    /// Drops one live entry, if possible one that was not used; returns whether there was one to drop.
    private mutating func dropColdestEntry(ofPage number: Int, at now: WallTime, _ table: inout EntryTable)
        -> Bool
    {
        var coldest: EntryReference?
        var placeIndex = 0
        while let (entry, reference) = table.arena.nextEntry(inPage: number, from: &placeIndex) {
            guard !entry.isTombstone, !table.scope.pins(entry), !table.spares(entry, at: now),
                !isReprieved(entry, table)
            else {
                continue
            }
            coldest = reference
            if !entry.marks.contains(.used) { break }
        }
        guard let coldest else { return false }
        counts.evictionCount += 1
        drop(coldest, at: now, &table)
        return true
    }

    /// Returns whether to drop the entry under the hand, and counts its removal; may clear its reference bit instead.
    private mutating func shouldDrop(
        _ entry: Entry, under pressure: Pressure, at now: WallTime, _ table: inout EntryTable
    ) -> Bool {
        if table.isFlushed(entry) { return true }
        if entry.isTombstone {
            if table.shared.horizon.isPastGrace(entry.version, at: now) { return true }
            guard pressure == .slight || pressure == .extreme && table.scope == .allKeys else { return false }
            counts.evictedTombstoneCount += 1
            return true
        }
        if entry.isExpired(at: now) {
            counts.expirationCount += 1
            return true
        }
        // A growable entry in use is left to the ``MemoryLimit``, because it takes nothing from this shard.
        guard pressure != .slight, !table.scope.pins(entry), pressure == .gentle || !entry.isGrowable,
            pressure == .extreme || !table.spares(entry, at: now)
        else { return false }
        let marks = entry.marks
        if pressure == .gentle, !marks.isDisjoint(with: [.used, .newcomer]) {
            if !marks.contains(.newcomer) { table.forgetUse(of: entry) }
            return false
        }
        guard pressure == .extreme || !isReprieved(entry, table) else { return false }
        if pressure == .gentle, table.recallCopies(of: entry) { return false }
        counts.evictionCount += 1
        return true
    }

    /// Whether a live value that is due for eviction is skipped, because it is hot or may be a lock or a counter.
    private mutating func isReprieved(_ entry: Entry, _ table: borrowing EntryTable) -> Bool {
        // The count of a used entry is one of reads or is outdated; any count above zero earns a reprieve.
        if entry.marks.contains(.used) { entry.setReprieveCount(table.outlastsHand(entry) ? 1 : 0) }
        guard reprieveCount < Self.maximumReprieveCount,
            reprieves.grant(to: entry, limitInBytes: table.budget.reachableLimitInBytes)
        else { return false }
        reprieveCount += 1
        return true
    }

    /// Whether a gentle round of eviction from a key space that is over its limit skips a live value.
    mutating func passesOver(_ entry: Entry, _ table: borrowing EntryTable) -> Bool {
        defer { table.forgetUse(of: entry) }
        return entry.marks.contains(.used) || table.isSparedLock(entry)
            || table.isSparedIndexOfKeySpace(entry)
            || reprieves.grant(
                to: entry,
                limitInBytes: table.shared.keySpaces[limitOf: entry.keySpace] / table.settings.shardCount)
    }

    /// Evicts the entry of `key` if it is older than `version`, which could not be stored for lack of room.
    mutating func evict(
        _ key: Span<UInt8>, _ fingerprint: KeyFingerprint, olderThan version: Version,
        _ table: inout EntryTable
    ) {
        guard let location = table.directory.find(key, fingerprint), location.entry.version < version else {
            return
        }
        counts.evictionCount += 1
        table.noteRefusal(of: version, slotIndex: fingerprint.slotIndex)
        table.tell(.evicted, of: location.entry)
        table.remove(location.reference, fingerprint)
        table.reclaimIfDue()
    }

    // MARK: Newcomers

    /// The marks of a new entry: it goes on probation, unless its key is in the ghost table.
    mutating func newcomerMarks(_ fingerprint: KeyFingerprint) -> Entry.Marks {
        guard probation.isActive else { return .held }
        guard probation.recall(fingerprint.hash) else { return [.held, .newcomer] }
        counts.ghostHitCount += 1
        return .held
    }

    /// Puts an entry that is marked as a newcomer at the end of the queue.
    mutating func putOnProbation(
        _ reference: EntryReference, _ fingerprint: KeyFingerprint, _ table: inout EntryTable
    ) {
        let newcomer = Probation.Newcomer(
            reference: reference, keyHash: UInt32(truncatingIfNeeded: fingerprint.hash))
        guard let oldest = probation.append(newcomer), let entry = entry(of: oldest, &table) else { return }
        if entry.marks.contains(.used) {
            table.establish(entry, at: oldest.reference)
        } else {
            table.unqueue(entry)
        }
    }

    /// Promotes or evicts the oldest newcomers; returns how many entries it visited.
    ///
    /// Those that have left the queue are the oldest. If the search finds few of them, the head of the queue is processed too.
    private mutating func judgeNewcomers(at now: WallTime, _ table: inout EntryTable) -> Int {
        var (visitedCount, foundCount) = (0, 0)
        while table.sums.unqueuedCount > 0, foundCount == 0, visitedCount < Self.gentleEntryCount / 4,
            let number = table.arena.nextPage(from: unqueuedHandPageNumber, where: { $0.use != .none })
        {
            unqueuedHandPageNumber = number + 1
            visitedCount += 1 + table.arena.occupiedCount(ofPage: number)
            var placeIndex = 0
            while let (entry, reference) = table.arena.nextEntry(inPage: number, from: &placeIndex) {
                guard entry.marks.contains(.unqueued) else { continue }
                foundCount += 1
                judge(entry, at: reference, now: now, &table)
            }
        }
        return visitedCount + (foundCount * 32 > visitedCount ? 0 : judgeQueued(at: now, &table))
    }

    /// Promotes or evicts the newcomers at the head of the queue; returns how many it took from the queue.
    private mutating func judgeQueued(at now: WallTime, _ table: inout EntryTable) -> Int {
        for judgedCount in 0..<Self.judgedCount {
            guard let newcomer = probation.popFirst() else { return judgedCount }
            guard let entry = entry(of: newcomer, &table) else { continue }
            judge(entry, at: newcomer.reference, now: now, &table)
        }
        return Self.judgedCount
    }

    /// Promotes a newcomer, or evicts it.
    private mutating func judge(
        _ entry: Entry, at reference: EntryReference, now: WallTime, _ table: inout EntryTable
    ) {
        guard !entry.isExpired(at: now),
            entry.marks.contains(.used) || table.scope.pins(entry) || table.isSparedLock(entry)
                || table.isSparedIndex(entry)
                || isReprieved(entry, table)
        else { return dropValue(entry, at: reference, now: now, &table) }
        table.forgetUse(of: entry)
        table.establish(entry, at: reference)
    }

    /// Allocates the probation queue and the ghost table, or resizes them for the current limit, if there is memory for that.
    private mutating func resizeProbation(at now: WallTime, _ table: inout EntryTable) {
        let limitInBytes = table.budget.reachableLimitInBytes
        let byteCount = Probation.byteCount(limitInBytes: limitInBytes, entryCount: table.index.count)
        let missing = byteCount - probation.byteCount
        guard missing <= 0 || makeRoom(for: .bytes(missing), at: now, &table) else { return }
        while probation.count > Probation.queueCapacity(limitInBytes) { _ = judgeQueued(at: now, &table) }
        table.budget.giveBack(probation.byteCount)
        probation.resize(limitInBytes: limitInBytes, entryCount: table.index.count)
        table.budget.take(probation.byteCount)
    }

    /// The entry that a newcomer's record was made for, if it is still there and in the queue.
    private func entry(of newcomer: Probation.Newcomer, _ table: inout EntryTable) -> Entry? {
        guard table.arena.isPlace(newcomer.reference) else { return nil }
        let entry = table.arena.entry(at: newcomer.reference)
        guard entry.marks.isSuperset(of: [.held, .newcomer]), !entry.marks.contains(.unqueued) else {
            return nil
        }
        return UInt32(truncatingIfNeeded: table.fingerprint(of: entry).hash) == newcomer.keyHash ? entry : nil
    }

    // MARK: Expired and flushed entries

    /// Removes an old tombstone or an expired value; the value leaves a tombstone if one is still needed and fits.
    mutating func end(_ entry: Entry, at reference: EntryReference, now: WallTime, _ table: inout EntryTable)
    {
        if entry.isTombstone { return table.remove(reference) }
        table.tell(.expired, of: entry)
        counts.expirationCount += 1
        if table.shared.horizon.isPastGrace(entry.version, at: now) {
            table.remove(reference)
        } else if !table.turnIntoTombstone(entry, at: reference) {
            counts.evictedTombstoneCount += 1
            table.noteEviction(of: entry, at: now)
            table.remove(reference)
        }
    }

    /// Starts removing flushed entries after a flush fence has risen to `stamp`.
    mutating func beginFlush(upTo stamp: HybridTimestamp, ofSpaceZero: Bool, _ table: inout EntryTable) {
        table.beginFlush(upTo: stamp, ofSpaceZero: ofSpaceZero)
        flushedPageNumber = 0
    }

    /// Removes flushed entries, page by page, until the result counts `budget` entries; returns whether none is left.
    mutating func sweepFlushed(budget: Int, result: inout SweepResult, _ table: inout EntryTable) -> Bool {
        guard table.directory.unsweptFence != 0 else { return true }
        while flushedPageNumber < table.arena.pageCount {
            guard result.visitedCount < budget else { return false }
            result.visitedCount += removeFlushed(fromPage: flushedPageNumber, &table)
            compact(page: flushedPageNumber, &table)
            flushedPageNumber += 1
        }
        table.endFlush()
        return true
    }

    /// Returns how many entries it looked at.
    @discardableResult
    private func removeFlushed(fromPage number: Int, _ table: inout EntryTable) -> Int {
        var (placeIndex, entryCount) = (0, 0)
        while let (entry, reference) = table.arena.nextEntry(inPage: number, from: &placeIndex) {
            entryCount += 1
            if table.isFlushed(entry) { table.remove(reference) }
        }
        return entryCount
    }

    /// Frees a sparse page, if its entries fit into other pages.
    mutating func compact(page number: Int, _ table: inout EntryTable) {
        table.reclaimAll()
        if table.arena.pages[number].isSparse { evacuate(page: number, &table) }
    }

    /// Evacuates mixed pages while there are too many gaps and `need` cannot be met; returns whether that was enough.
    private mutating func closeGaps(for need: MemoryNeed, _ table: inout EntryTable) -> Bool {
        guard compaction.isDue(in: table.arena) else { return false }
        while !isMet(need, &table) {
            guard compaction.isDue(in: table.arena), let number = compaction.nextPage(of: table.arena) else {
                return false
            }
            let before = Compaction.Totals(of: table.arena)
            evacuate(page: number, &table)
            table.waitForPlaces()
            if Compaction.isWorthRepacking(page: number, of: table.arena) {
                table.replaceMixedPage { moveEntries(ofPage: number, &$0) }
            }
            compaction.noteAttempt(since: before, in: table.arena)
        }
        return true
    }

    /// Moves the entries of a page into other pages, so that the page can go; does nothing when those have too little free memory.
    private mutating func evacuate(page number: Int, _ table: inout EntryTable) {
        // Removes flushed entries first, because a move might put them on a page that the sweep has passed.
        if table.directory.unsweptFence != 0 { removeFlushed(fromPage: number, &table) }
        moveEntries(ofPage: number, &table)
    }

    private mutating func moveEntries(ofPage number: Int, _ table: inout EntryTable) {
        guard table.beginEvacuation(ofPage: number) else { return }
        var placeIndex = 0
        while let (entry, reference) = table.arena.nextEntry(inPage: number, from: &placeIndex) {
            let fingerprint = table.fingerprint(of: entry)
            let isQueued = entry.marks.intersection([.newcomer, .unqueued]) == .newcomer
            guard let place = table.move(reference, fingerprint) else { continue }
            if isQueued { putOnProbation(place, fingerprint, &table) }
        }
        table.endEvacuation(ofPage: number)
    }

    func checkInvariants() { probation.checkInvariants() }
}

import GridDeterminism

/// How memory is found when the limit is reached.
///
/// First tombstones go, while they take more than their part. Then the oldest newcomers are judged, while they take more than
/// theirs (see ``Probation``). Then a hand goes round the pages: it drops the entries that were not used since its last visit
/// and takes the mark of use from the others. Because whole pages are visited, pages empty and can be given to another size
/// class: what survives on a page moves into gaps of other pages of its class. The cost of taking marks away is paid for by the
/// uses that set them.
///
/// Source: Corbató, "A Paging Experiment with the Multics System" (1968), for the hand.
extension Shard {
    /// What memory is wanted for.
    enum MemoryNeed {
        /// A place of a size class, in a page that exists or in a new one.
        case place(sizeClass: Int)
        /// So many bytes from the budget.
        case bytes(Int)
    }

    /// Which entries are dropped from a page, besides those that time has ended.
    private enum Pressure {
        /// Tombstones.
        case slight
        /// Those not used lately; newcomers are judged elsewhere.
        case gentle
        /// The coldest on a page of the wanted size class; on others, all but tombstones.
        case strong
        /// All.
        case extreme
    }

    /// How long ago the last sweep can have been, at most: entries that end later are not taken for expired.
    ///
    /// Sweeps go by a clock that does not follow a jump by mistake. Writes have only the wall clock.
    private static var longestSweepInterval: Duration { .seconds(60) }

    /// How many entries a write looks at gently, at least, before pressure rises: bounds the time of a write.
    private static var gentleEntryCount: Int { 4_096 }

    /// Takes a place if there is one.
    @inline(__always)
    mutating func freePlace(byteCount: Int) -> EntryReference? {
        if let sizeClass = arena.classes.sizeClass(forByteCount: byteCount),
            let place = retired.popUnseen(ofClass: sizeClass)
        {
            return place
        }
        return arena.allocate(byteCount: byteCount, budget: &budget)
    }

    /// Takes a place, and evicts for it if need be.
    ///
    /// Any other entry may have been moved or evicted afterwards.
    mutating func allocate(byteCount: Int, at now: WallTime) -> EntryReference? {
        if let place = freePlace(byteCount: byteCount) { return place }
        let need: MemoryNeed
        if let sizeClass = arena.classes.sizeClass(forByteCount: byteCount) {
            need = .place(sizeClass: sizeClass)
        } else {
            need = .bytes(EntryArena.rounded(byteCount))
        }
        guard evict(for: need, at: now) else { return nil }
        return arena.allocate(byteCount: byteCount, budget: &budget)
    }

    /// Makes sure that one reference can be inserted, and if possible that one bucket can be split.
    mutating func prepareIndex(at now: WallTime) -> Bool {
        while index.availableOverflowCount < index.neededOverflowCount {
            guard !directory.overflows.addPage(budget: &budget) else { continue }
            guard evict(for: .bytes(directory.overflows.growthByteCount), at: now) else { return false }
        }
        while index.homeCount == directory.homes.capacity {
            guard !directory.homes.addPage(budget: &budget) else { break }
            guard evict(for: .bytes(directory.homes.growthByteCount), at: now) else {
                return index.homeCount > 0
            }
        }
        if index.homeCount == 0 { index.makeFirstHome() }
        return true
    }

    /// Splits a bucket or two when the index has become crowded.
    mutating func growIndex() {
        // Two, so that an index that could not grow for a while catches up.
        for _ in 0..<2 where index.isCrowded && index.canSplit {
            index.splitNext { reference in
                settings.hasher.hash(unsafe arena.entry(at: reference).keyBytes.span)
            }
        }
    }

    /// Merges a bucket or two when the index has become sparse.
    @inline(__always)
    mutating func shrinkIndex() {
        for _ in 0..<2 where index.isSparse && index.canMerge { index.mergeLast() }
    }

    /// Beyond this, tombstones make room before live entries do, and expired values leave none.
    var tombstoneLimitInBytes: Int { budget.reachableLimitInBytes / 4 }

    /// Beyond this, new entries make room for others.
    ///
    /// A tenth is what the source of ``Probation`` found best for most workloads.
    private var probationLimitInBytes: Int { budget.reachableLimitInBytes / 10 }

    /// A larger entry is not kept twice while it is replaced: a 32nd of an equal share, and an eighth of what the shard has.
    var hugeEntryByteCount: Int { min(settings.equalShareInBytes >> 5, budget.limitInBytes >> 3) }

    /// What entries cannot have: index and tables as they are, and two pages by which the index may grow.
    var fixedByteCount: Int {
        index.byteCount + directory.homes.growthByteCount + directory.overflows.growthByteCount
            + arena.tableByteCount
    }

    /// The largest entry for which there can be room at the moment.
    var largestEntryByteCount: Int {
        let limit = budget.reachableLimitInBytes
        // What remembers too much for the limit is adapted before anything is refused.
        let probationByteCount =
            probation.suits(limitInBytes: limit)
            ? probation.byteCount : Probation.byteCount(limitInBytes: limit, entryCount: index.count)
        let rest = limit - fixedByteCount - probationByteCount - SizeClasses.granuleByteCount
        return min(settings.maximumEntryByteCount, rest)
    }

    /// Evicts until `need` can be met; returns whether it can.
    mutating func evict(for need: MemoryNeed, at wall: WallTime) -> Bool {
        if isMet(need) { return true }
        let now = sweptAt.map { min(wall, $0 + Self.longestSweepInterval) } ?? wall
        if !probation.suits(limitInBytes: budget.reachableLimitInBytes) { resizeProbation(at: now) }
        return makeRoom(for: need, at: now)
    }

    /// Looks at a few thousand entries, or at pages worth twice the need if that is more, except when tombstones
    /// are in the way.
    mutating func makeRoom(for need: MemoryNeed, at now: WallTime) -> Bool {
        var swept = SweepResult()
        while swept.visitedCount < Self.gentleEntryCount,
            !sweepFlushed(budget: swept.visitedCount + 1, result: &swept)
        {
            if isMet(need) { return true }
        }
        dropTombstones(for: need, at: now)
        var gentlePageCount = 2
        if case .bytes(let byteCount) = need { gentlePageCount += 2 * (byteCount / arena.pageByteCount) }
        var entryCount = 0
        var pageCount = 0
        // In the fourth round no mark of use is left.
        while entryCount < Self.gentleEntryCount || pageCount < gentlePageCount,
            pageCount < 4 * arena.pageCount
        {
            // Newcomers are of many sizes; a few more of them often have the one that is needed.
            for _ in 0..<4 where hasManyNewcomers {
                entryCount += judgeNewcomers(at: now)
                if isMet(need) { return true }
            }
            if isMet(need) { return true }
            entryCount += visitNextPage(.gentle, for: need, at: now)
            pageCount += 1
        }
        for pressure in [Pressure.strong, .extreme] {
            for _ in 0..<arena.pageCount {
                if isMet(need) { return true }
                _ = visitNextPage(pressure, for: need, at: now)
            }
        }
        return isMet(need)
    }

    /// Drops what is not in use, until there is room for `byteCount` bytes or twice as much was looked at.
    mutating func dropUnused(byteCount: Int, at now: WallTime) {
        for _ in 0..<2 * byteCount / arena.pageByteCount where !isMet(.bytes(byteCount)) {
            if hasManyNewcomers { _ = judgeNewcomers(at: now) }
            _ = visitNextPage(.gentle, for: .bytes(byteCount), at: now)
        }
    }

    /// Drops the tombstones of one page after the other, until `need` can be met or they take no more than their part.
    private mutating func dropTombstones(for need: MemoryNeed, at now: WallTime) {
        while counters.tombstoneByteCount > tombstoneLimitInBytes, !isMet(need),
            let number = arena.nextPage(from: tombstoneHandPageNumber, where: { $0.ends.deletion != .max })
        {
            tombstoneHandPageNumber = number + 1
            arena.forgetDeletions(ofPage: number)
            visit(page: number, under: .slight, for: need, at: now)
        }
    }

    /// Whether newcomers are to be judged first.
    private var hasManyNewcomers: Bool {
        counters.probationByteCount > probationLimitInBytes || probation.isCrowded
    }

    /// Whether memory is there for `need`, after everything was freed that can be.
    private mutating func isMet(_ need: MemoryNeed) -> Bool {
        // Waiting for a reader is better than evicting what others want to read.
        while !retired.isEmpty {
            reclaimAll(patience: 1_024)
            if !retired.isEmpty { readers.letOthersRun() }
        }
        return switch need {
        case .place(let sizeClass):
            arena.classStates[sizeClass].freeCount > 0
                || budget.findRoom(for: arena.cost(ofPage: arena.pageByteCount))
        case .bytes(let byteCount):
            budget.findRoom(for: arena.cost(ofPage: byteCount))
        }
    }

    /// Visits the page at the hand and moves the hand on; returns how many entries it looked at.
    private mutating func visitNextPage(
        _ pressure: Pressure, for need: MemoryNeed, at now: WallTime
    ) -> Int {
        guard let number = arena.nextPage(from: handPageNumber, where: { $0.use != .none }) else { return 0 }
        handPageNumber = number + 1
        let entryCount = arena.occupiedCount(ofPage: number)
        visit(page: number, under: pressure, for: need, at: now)
        return entryCount
    }

    /// Drops entries of a page, and moves the others elsewhere if that helps.
    private mutating func visit(
        page number: Int, under pressure: Pressure, for need: MemoryNeed, at now: WallTime
    ) {
        if pressure == .strong, case .place(let sizeClass) = need,
            arena.sizeClass(ofPage: number) == sizeClass
        {
            dropColdestEntry(ofPage: number, at: now)
        } else {
            dropEntries(ofPage: number, under: pressure, at: now)
        }
        if !isMet(need) { evacuate(page: number) }
    }

    private mutating func dropEntries(ofPage number: Int, under pressure: Pressure, at now: WallTime) {
        var placeIndex = 0
        while let reference = arena.nextEntry(inPage: number, from: &placeIndex) {
            let entry = arena.entry(at: reference)
            guard shouldDrop(entry, under: pressure, at: now) else { continue }
            drop(reference, at: now)
        }
    }

    /// Removes an entry for lack of room.
    mutating func drop(_ reference: EntryReference, at now: WallTime) {
        let entry = arena.entry(at: reference)
        guard !isFlushed(entry) else { return remove(reference) }
        noteEviction(of: entry, at: now)
        tell(entry.isExpired(at: now) ? .expired : .evicted, of: entry)
        remove(reference)
    }

    /// Drops one live entry, if possible one that was not used: one place is all that is needed.
    private mutating func dropColdestEntry(ofPage number: Int, at now: WallTime) {
        var coldest: EntryReference?
        var placeIndex = 0
        while let reference = arena.nextEntry(inPage: number, from: &placeIndex) {
            let entry = arena.entry(at: reference)
            guard !entry.isTombstone else { continue }
            coldest = reference
            if !entry.marks.contains(.used) { break }
        }
        guard let coldest else { return }
        counters.evictionCount += 1
        drop(coldest, at: now)
    }

    /// Decides about one entry under the hand; takes its mark of use away, or counts its removal.
    private mutating func shouldDrop(_ entry: Entry, under pressure: Pressure, at now: WallTime) -> Bool {
        if isFlushed(entry) { return true }
        if entry.isTombstone {
            if isPastGrace(entry.version, at: now) { return true }
            guard pressure == .slight || pressure == .extreme else { return false }
            counters.evictedTombstoneCount += 1
            return true
        }
        if entry.isExpired(at: now) {
            counters.expirationCount += 1
            return true
        }
        guard pressure != .slight else { return false }
        let marks = entry.marks
        if pressure == .gentle, !marks.isDisjoint(with: [.used, .newcomer]) {
            if !marks.contains(.newcomer) { entry.remove(.used) }
            return false
        }
        counters.evictionCount += 1
        return true
    }

    /// Moves the entries of a page into free places of other pages of its class, so that the page can go; does nothing
    /// when those do not suffice.
    mutating func evacuate(page number: Int) {
        // Moved, they might end up on a page that the sweep has passed.
        if directory.unsweptFence != 0 { removeFlushed(fromPage: number) }
        reclaimAll()
        guard retired.isEmpty, arena.canBeEvacuated(page: number) else { return }
        arena.beginEvacuation(ofPage: number)
        var placeIndex = 0
        while let reference = arena.nextEntry(inPage: number, from: &placeIndex) {
            let entry = arena.entry(at: reference)
            let fingerprint = fingerprint(of: entry)
            let location = location(of: reference, fingerprint)
            let place = arena.takePlace(ofClass: arena.sizeClass(ofPage: number))
            let marks = entry.marks
            entry.copy(to: arena.entry(at: place), marks: marks)
            location.bucket.replace(at: location.lane, with: place)
            arena.noteEnd(of: entry, at: place)
            let spaces = arena.pages[number].keySpaces
            arena.pages[arena.pageNumber(of: place)].keySpaces |= spaces
            retire(entry, at: reference, isReusable: false)
            if marks.contains(.newcomer) { putOnProbation(place, fingerprint) }
        }
        reclaimAll()
    }
}

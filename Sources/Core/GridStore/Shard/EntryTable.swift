import GridDeterminism
import GridIdentity
import GridVersioning

/// The entries of one shard: it keeps index, arena and all sums in step, and uses no place again that a reader may see.
///
/// It has no policy: ``Shard`` decides what is written, and ``Evictor`` what is evicted.
struct EntryTable: ~Copyable {
    /// Totals over the entries that are not plain values.
    struct Sums: Equatable {
        var tombstoneCount = 0
        /// The bytes of the places that hold tombstones.
        var tombstoneByteCount = 0
        /// The bytes of the places that hold entries on probation.
        var probationByteCount = 0
        /// How many entries on probation are not in the probation queue.
        var unqueuedCount = 0
        var compressionSavedByteCount = 0
        var labelledCount = 0
        /// The bytes of the places of each ``TagIndexClass``, by its number.
        var tagIndexByteCounts = SIMD8<Int>.zero
        /// The same for each ``LockClass``.
        var lockByteCounts = SIMD2<Int>.zero
        /// The counts of expiring values, which include plain values.
        var expiring = ExpiringCounts()

        @inline(__always)
        mutating func add(_ entry: Entry, placeByteCount: Int, by sign: Int) {
            if entry.isTombstone {
                tombstoneCount += sign
                tombstoneByteCount += sign * placeByteCount
            } else if entry.isCompressed {
                compressionSavedByteCount +=
                    sign * (entry.uncompressedByteCount + entry.labelByteCount - entry.storedByteCount)
                if entry.isLabelled { labelledCount += sign }
            } else if let indexClass = TagIndexClass(of: entry) {
                tagIndexByteCounts[indexClass.number] += sign * placeByteCount
            }
            if let lockClass = LockClass(of: entry) {
                lockByteCounts[lockClass.rawValue] += sign * placeByteCount
            }
            if entry.expires { expiring.add(sign, to: entry.keySpace) }
            guard entry.marks.contains(.newcomer) else { return }
            probationByteCount += sign * placeByteCount
            if entry.marks.contains(.unqueued) { unqueuedCount += sign }
        }
    }

    let directory: ShardDirectory
    let shared: SharedLedgers
    var budget: MemoryBudget
    var digests: DigestLedger
    var observer: EntryEvent.Observer?
    var endObserver: LabelledEntries.EndObserver?
    var tombstoneObserver: EvictedEntries.TombstoneObserver?
    var copyRecall: ShardedStore.CopyRecall?
    var fieldExpiries = PageFieldExpiries()
    var fieldClock = FieldClock()
    /// Whether an invalidated entry may lie where the ``InvalidationSweep`` has passed.
    var hasNewInvalidEntries = false
    /// The pages that invalidated entries were moved to; a pass of that sweep is complete only once it has returned there.
    var pagesWithMovedInvalidEntries: [Int] = []
    /// Whether other shards have yet to make up for an entry that exceeds this one's share; see ``borrowMemory()``.
    var hasLoan = false
    private(set) var settings: ShardSettings
    private(set) var arena: EntryArena
    private(set) var index: HashIndex
    private(set) var sums = Sums()
    private(set) var hasHeldTombstone = false
    private(set) var slotCounts: SlotCounts
    private(set) var scope = EvictionScope.allKeys
    /// The bytes of the values that the eviction policy does not allow to evict.
    private(set) var pinnedByteCount = 0
    /// Which of the store's shards this is.
    let number: Int
    private var retired = RetiredPlaces()
    /// Whether the ``KeySpaceLedger`` tracks key space 0 too, which begins when that key space first gets a limit.
    private var accountsForSpaceZero = false
    /// Whether ordinary entries are counted, too: for digests, for key space 0, or because some are flushed or pinned.
    private var countsEveryEntry = false

    init(_ settings: ShardSettings, number: Int, directory: ShardDirectory, shared: SharedLedgers) {
        self.settings = settings
        self.number = number
        self.directory = directory
        self.shared = shared
        budget = MemoryBudget(limitInBytes: settings.equalShareInBytes, reserve: shared.reserve)
        arena = EntryArena(pageByteCount: settings.pageByteCount, directory: directory, budget: &budget)
        index = HashIndex(settings, shardNumber: number, directory: directory)
        slotCounts = SlotCounts(shardCount: settings.shardCount)
        digests = DigestLedger(shardCount: settings.shardCount)
        releaseMemory()
    }

    var pool: MemoryPool { directory.entryPages.memory }

    var liveEntryCount: Int { index.count - sums.tombstoneCount }

    /// Whether the entry was flushed and is only waiting for the sweep to remove it.
    @inline(__always)
    func isFlushed(_ entry: Entry) -> Bool { shared.fences.hides(entry, behind: directory.unsweptFence) }

    func fingerprint(of entry: Entry) -> KeyFingerprint {
        // Safe because the entry stays in place while the key is read.
        settings.fingerprint(of: unsafe entry.keyBytes.span, in: KeySlot(index: entry.slotIndex))
    }

    /// Where the index refers to `reference`, an entry with this fingerprint.
    private func location(of reference: EntryReference, _ fingerprint: KeyFingerprint) -> HashIndex.Location {
        let location = directory.find(fingerprint) { candidate, _ in candidate == reference }
        guard let location else {
            preconditionFailure("the entry \(reference.rawValue) is not in the index")
        }
        return location
    }

    // MARK: Changing entries

    /// Gives an index table another page; returns whether there was room.
    mutating func addHomePage(to table: IndexTable) -> Bool { index.addHomePage(to: table, budget: &budget) }

    /// Lets the index refer to the entry of a new key, and splits a bucket or two when it has become crowded.
    mutating func insert(_ entry: Entry, at place: EntryReference, _ fingerprint: KeyFingerprint) {
        index.insert(place, fingerprint)
        // Two, so that an index that could not grow for a while catches up.
        for _ in 0..<2 where index.shouldSplit(near: fingerprint.slotIndex) {
            splitBucket(near: fingerprint.slotIndex) { [hasher = settings.hasher] in
                hasher.hash(unsafe $0.keyBytes.span)
            }
        }
        slotCounts.add(1, toSlot: fingerprint.slotIndex)
        count(entry, at: place)
    }

    /// Splits the next bucket in turn, by the hashes of its entries, which stay in place meanwhile.
    mutating func splitBucket(near slot: UInt16, by hash: (Entry) -> UInt64) {
        index.splitNext(near: slot) { [directory] in hash(directory.entry(at: $0)) }
    }

    /// Lets the index refer to a new entry in place of the one at `location`.
    @inline(always)
    mutating func replace(_ location: HashIndex.Location, with entry: Entry, at place: EntryReference) {
        location.bucket.replace(at: location.lane, with: place)
        uncount(location.entry, at: location.reference)
        retire(location.entry, at: location.reference)
        count(entry, at: place)
    }

    /// Changes an entry where it lies, after every reader has left it.
    mutating func changeInPlace(
        _ location: HashIndex.Location, _ fingerprint: KeyFingerprint, to metadata: EntryMetadata,
        _ edit: (Entry) -> Void = { _ in }
    ) {
        directory.beginHiding(fingerprint)
        defer { directory.endHiding() }
        index.remove(at: location)
        shared.readers.waitForReaders(ofShard: number)
        uncount(location.entry, at: location.reference)
        location.entry.writeVersion(metadata.version, expiry: metadata.expiry)
        edit(location.entry)
        location.entry.noteUse()
        count(location.entry, at: location.reference)
        index.insert(location.reference, fingerprint)
    }

    /// Gives a collection that was changed where it lies its new version and expiry.
    mutating func restamp(_ location: HashIndex.Location, version: Version, expiry: WallTime?) {
        let entry = location.entry
        if !digests.isKept, !entry.isTombstone, entry.hasExpiry(expiry), !isFlushed(entry) {
            // No other counter depends on the version.
            entry.restamp(version, expiry: expiry)
            return entry.noteUse()
        }
        uncount(location.entry, at: location.reference)
        location.entry.restamp(version, expiry: expiry)
        location.entry.noteUse()
        count(location.entry, at: location.reference)
    }

    /// Lengthens a growable entry whose collection has grown where it lies.
    @inline(never)
    mutating func extend(_ location: HashIndex.Location, to storedByteCount: Int) {
        uncount(location.entry, at: location.reference)
        location.entry.extend(to: storedByteCount, in: pool)
        arena.pages[arena.pageNumber(of: location.reference)].placeByteCount = UInt32(
            EntryArena.rounded(location.entry.byteCount))
        count(location.entry, at: location.reference)
    }

    /// Replaces an expired entry with a tombstone of its version; returns `false` if that would need an eviction, or if tombstones
    /// have reached their share of the memory.
    mutating func turnIntoTombstone(_ entry: Entry, at reference: EntryReference) -> Bool {
        let byteCount = Entry.byteCount(
            keyByteCount: entry.keyByteCount, storedByteCount: 0, encoding: .raw)
        guard sums.tombstoneByteCount + byteCount <= tombstoneLimitInBytes,
            let place = arena.allocate(byteCount: byteCount, budget: &budget)
        else { return false }
        // The key stays in place while it is copied.
        arena.entry(at: place).write(
            key: unsafe entry.keyBytes.span, slotIndex: entry.slotIndex,
            metadata: entry.metadata.tombstoneAfterExpiry, stored: Span(), marks: .held)
        replace(location(of: reference, fingerprint(of: entry)), with: arena.entry(at: place), at: place)
        return true
    }

    /// Promotes an entry, which ends its probation.
    mutating func establish(_ entry: Entry, at reference: EntryReference) {
        if entry.marks.contains(.unqueued) { sums.unqueuedCount -= 1 }
        entry.remove([.newcomer, .unqueued])
        sums.probationByteCount -= arena.placeByteCount(of: reference)
    }

    /// Whether the entry is hot, and is kept for longer: other owners may be serving its reads, or it is a large collection.
    ///
    /// When all entries are in use, the hand clears their bits and evicts the first, which must not be the most costly one.
    func outlastsHand(_ entry: Entry) -> Bool {
        entry.marks.contains(.hot) && (shared.hotReports.isWanted || entry.isGrowable)
    }

    /// Clears the reference bit of an entry; one that ``outlastsHand(_:)`` keeps a reprieve.
    func forgetUse(of entry: Entry) {
        let isHot = outlastsHand(entry)
        entry.forgetUse()
        if isHot { entry.setReprieveCount(Entry.coolingCount) }
    }

    /// Notes that a newcomer has left the queue, and is still on probation.
    mutating func unqueue(_ entry: Entry) {
        entry.add(.unqueued)
        sums.unqueuedCount += 1
    }

    /// Forgets an entry altogether, and merges a bucket or two when the index has become sparse.
    mutating func remove(_ reference: EntryReference, _ known: KeyFingerprint? = nil) {
        let location = location(of: reference, known ?? fingerprint(of: arena.entry(at: reference)))
        let slot = location.entry.slotIndex
        index.remove(at: location)
        // Merges before the place is retired, so that the place's grace period also covers the merged buckets.
        for _ in 0..<2 where index.shouldMerge(near: slot) { index.mergeLast(near: slot) }
        slotCounts.add(-1, toSlot: slot)
        recallCopies(of: location.entry)
        uncount(location.entry, at: reference)
        retire(location.entry, at: reference)
    }

    /// Removes and frees an entry that is too large to be held twice.
    ///
    /// Readers that miss the entry retry under the lock, until `directory.endHiding()`.
    mutating func hide(_ location: HashIndex.Location, _ fingerprint: KeyFingerprint) {
        directory.beginHiding(fingerprint)
        remove(location.reference, fingerprint)
        shared.readers.waitForReaders(ofShard: number)
        reclaimAll()
    }

    /// Forgets everything and gives the memory back.
    mutating func removeAll() {
        for number in 0..<arena.pageCount where arena.pages[number].keySpaces != 0 {
            var placeIndex = 0
            while let (entry, reference) = arena.nextEntry(inPage: number, from: &placeIndex) {
                adjustKeySpace(of: entry, at: reference, by: -1)
            }
        }
        index.hideAll()
        shared.readers.waitForReaders(ofShard: number)
        retired.removeAll()
        budget.giveBack(budget.usedByteCount)
        arena.removeAll(budget: &budget)
        fieldExpiries = PageFieldExpiries()
        index.removeAll()
        shared.tagIndexes.subtract(sums.tagIndexByteCounts)
        shared.pins.add(byteCount: -exchange(&pinnedByteCount, with: 0))
        sums = Sums()
        slotCounts.removeAll()
        digests.removeAll()
        releaseMemory()
    }

    // MARK: Places

    /// Takes a place if there is one.
    @inline(__always)
    mutating func freePlace(byteCount: Int) -> EntryReference? {
        if let sizeClass = arena.classes.sizeClass(forByteCount: byteCount),
            let place = retired.popUnseen(ofClass: sizeClass)
        {
            arena.unpoison(place)
            return place
        }
        return arena.allocate(byteCount: byteCount, budget: &budget)
    }

    /// Takes over the place of a growable entry; only the record of its page may overdraw the budget.
    mutating func adopt(_ entry: GrowableEntry) -> EntryReference? {
        budget.overdraw(for: arena.cost(ofPage: 0)) ? arena.adopt(entry, budget: &budget) : nil
    }

    /// Gives back a place that was taken and not used.
    mutating func free(_ place: EntryReference) { arena.free(place, budget: &budget) }

    /// Prefetches the place that the next entry is likely to get.
    @inline(__always)
    mutating func prefetchFreePlace() {
        if let next = retired.nextUnseen { arena.entry(at: next).prefetchAll() }
    }

    /// Takes no more entries into a page if other pages have room for those that it has; returns whether they do.
    mutating func beginEvacuation(ofPage number: Int) -> Bool {
        reclaimAll()
        return retired.isEmpty && arena.beginEvacuation(ofPage: number)
    }

    mutating func endEvacuation(ofPage number: Int) {
        arena.endEvacuation(ofPage: number)
        reclaimAll()
    }

    /// Adds a mixed page beyond the budget, for `evacuate`, which must leave another mixed page without entries.
    mutating func replaceMixedPage(by evacuate: (inout EntryTable) -> Void) {
        budget.beginReplacement(byteCount: arena.pageByteCount)
        defer { budget.endReplacement(byteCount: arena.pageByteCount) }
        guard let number = arena.addMixedPage(budget: &budget) else { return }
        evacuate(&self)
        waitForPlaces()
        arena.releaseIfEmpty(page: number, budget: &budget)
    }

    /// Moves an entry out of a page that is being evacuated; returns its new place, or `nil` if it fits nowhere.
    mutating func move(_ reference: EntryReference, _ fingerprint: KeyFingerprint) -> EntryReference? {
        let sizeClass = SizeClasses.granules(forByteCount: arena.placeByteCount(of: reference))
        guard let place = arena.takePlace(ofClass: sizeClass) else { return nil }
        let (location, number) = (location(of: reference, fingerprint), arena.pageNumber(of: reference))
        location.entry.copy(to: arena.entry(at: place), marks: location.entry.marks)
        location.bucket.replace(at: location.lane, with: place)
        arena.noteEnd(of: location.entry, at: place)
        if digests.covers(place) != digests.covers(reference) {
            digests.add(location.entry, by: digests.covers(place) ? 1 : -1)
        }
        if location.entry.isLabelled { noteLabel(of: location.entry) }
        let (spaces, target) = (arena.pages[number].keySpaces, arena.pageNumber(of: place))
        arena.pages[target].keySpaces |= spaces
        arena.pages[target].removals = min(arena.pages[target].removals, arena.pages[number].removals)
        fieldExpiries.noteMove(from: number, to: target)
        if location.entry.isInvalidated(by: shared.tags), !pagesWithMovedInvalidEntries.contains(target) {
            pagesWithMovedInvalidEntries.append(target)
        }
        retire(location.entry, at: reference, isReusable: false)
        return place
    }

    /// Marks the page of a collection for the sweeps that have work there.
    @inline(never)
    mutating func note(_ chores: CollectionChores, at location: HashIndex.Location) {
        let number = arena.pageNumber(of: location.reference)
        if let expiry = chores.earliestExpiry { fieldExpiries.note(expiry, onPage: number) }
        guard chores.hasManyRemovals else { return }
        // No removal record is later than the collection's version.
        arena.pages[number].removals = min(arena.pages[number].removals, location.entry.timestamp)
        shared.removals.note(in: location.entry.keySpace, ofShard: self.number)
        shared.horizon.noteRemovals()
    }

    mutating func forgetRemovals(inPage number: Int) { arena.pages[number].removals = .max }

    /// The earliest expiry and oldest tombstone of a page; a caller that has visited all its entries may correct them.
    subscript(endsOfPage number: Int) -> PageEnds {
        get { arena.pages[number].ends }
        set { arena.pages[number].ends = newValue }
    }

    /// Notes that a page has no value of a key space.
    mutating func forget(_ space: KeySpace, inPage number: Int) {
        arena.pages[number].keySpaces &= ~(1 << space.number)
    }

    /// Puts a place aside that the index refers to no more.
    ///
    /// It may be used again as it is, unless its page is to become empty.
    @inline(__always)
    private mutating func retire(_ entry: Entry, at reference: EntryReference, isReusable: Bool = true) {
        // A reader may still record its read in the marks afterwards, which is harmless.
        entry.marks = []
        let byteCount = entry.byteCount
        let sizeClass = isReusable ? arena.classes.sizeClass(forByteCount: byteCount) : nil
        retired.append(
            .init(reference: reference, sizeClass: UInt32(truncatingIfNeeded: sizeClass ?? 0)),
            byteCount: byteCount)
        guard Poison.isEnabled else { return }
        if shared.readers.isSoleReader {
            arena.poison(reference)
        } else if entry.isCollection {
            entry.poisonValue()
        }
    }

    /// If many places are retired, frees the cached ones and caches those that no reader sees any more.
    @inline(__always)
    mutating func reclaimIfDue() {
        if isReclaimDue { reclaimSome() }
    }

    /// Like ``reclaimIfDue()``, for a caller that visits each shard rarely: its places have left the CPU cache meanwhile.
    mutating func reclaimColdIfDue() {
        guard isReclaimDue else { return }
        retired.forEachUnseen { [directory] in directory.entry(at: $0).prefetch() }
        reclaimSome()
    }

    @inline(__always)
    private var isReclaimDue: Bool {
        retired.isDue || retired.waitingByteCount > settings.retiredLimitInBytes
    }

    @inline(never)
    private mutating func reclaimSome() {
        freeUnseen()
        _ = retired.advance(shared.readers, ofShard: number, pollLimit: 4, isUrgent: false)
        if Poison.isEnabled { retired.forEachUnseen { arena.poison($0) } }
    }

    /// Frees all retired places that no reader sees any more; `pollLimit` is how often it polls the readers.
    ///
    /// Without other readers it frees every place, so a store that one thread uses behaves the same in every run.
    mutating func reclaimAll(pollLimit: Int = 4) {
        repeat {
            freeUnseen()
        } while retired.advance(shared.readers, ofShard: number, pollLimit: pollLimit, isUrgent: true)
        // Each removal from the index retired a place. So if no place is waiting, no reader can see the spare index pages either.
        if retired.isEmpty { index.releasePages(budget: &budget) }
    }

    /// Frees retired places unless the shard is being written to, because reusing a place is cheaper than allocating one.
    mutating func reclaimIfIdle() { if !retired.areInDemand() { reclaimAll() } }

    /// Frees every retired place, however long its readers take.
    mutating func waitForPlaces() {
        while !retired.isEmpty {
            reclaimAll(pollLimit: 1_024)
            if !retired.isEmpty { shared.readers.letOthersRun() }
        }
    }

    private mutating func freeUnseen() {
        while let reference = retired.popUnseen() { arena.free(reference, budget: &budget) }
    }

    // MARK: Sums

    /// Begins to keep digests; no stamp after `evictedStamp` has been evicted so far.
    mutating func beginDigests(evictedStamp: UInt64) {
        countsEveryEntry = true
        // From now on, absent keys are refused up to that timestamp.
        if directory.hasEvicted { directory.noteEviction(of: evictedStamp) }
        digests.begin(evictedStamp: evictedStamp)
    }

    /// Adds further pages to the digests, until `budget` entries were looked at; returns how many they were.
    mutating func continueDigests(budget: Int) -> Int { digests.addPages(of: arena, budget: budget) }

    /// Starts tracking key space 0 in the ``KeySpaceLedger``, unless it is tracked already, and counts its existing values.
    mutating func openAccountOfSpaceZero() {
        guard !exchange(&accountsForSpaceZero, with: true) else { return }
        countsEveryEntry = true
        var position = ArenaPosition()
        while let (entry, reference) = arena.nextEntry(from: &position) {
            if entry.keySpace == .zero { adjustKeySpace(of: entry, at: reference, by: 1) }
        }
    }

    /// Changes which values may be evicted, and recounts the pinned ones.
    mutating func setScope(_ latest: EvictionScope) {
        guard latest != scope else { return }
        let former = exchange(&scope, with: latest)
        updateCountsEveryEntry()
        var position = ArenaPosition()
        while let (entry, reference) = arena.nextEntry(from: &position) {
            guard former.pins(entry) != latest.pins(entry) else { continue }
            let sign = latest.pins(entry) ? 1 : -1
            adjustPins(at: reference, by: sign)
            guard isAccountedFor(entry) else { continue }
            shared.keySpaces.add(
                pinnedByteCount: sign * arena.placeByteCount(of: reference), to: entry.keySpace)
        }
    }

    @inline(never)
    private mutating func adjustPins(at reference: EntryReference, by sign: Int) {
        let byteCount = sign * arena.grossByteCount(of: reference)
        pinnedByteCount += byteCount
        shared.pins.add(byteCount: byteCount)
    }

    /// Hides the entries behind a flush fence that has risen to `stamp`, until they are removed.
    mutating func beginFlush(upTo stamp: HybridTimestamp, ofSpaceZero: Bool) {
        if ofSpaceZero { slotCounts.beginFlush() }
        directory.unsweptFence = max(directory.unsweptFence, stamp.packed)
        countsEveryEntry = true
    }

    /// Records that the last flushed entry has been removed.
    mutating func endFlush() {
        directory.unsweptFence = 0
        slotCounts.endFlush()
        updateCountsEveryEntry()
    }

    private mutating func updateCountsEveryEntry() {
        countsEveryEntry =
            digests.isKept || accountsForSpaceZero || scope != .allKeys || directory.unsweptFence != 0
    }

    /// Adds the entry's share to the counters.
    @inline(__always)
    private mutating func count(_ entry: Entry, at reference: EntryReference) {
        adjustCounters(for: entry, at: reference, by: 1)
        arena.noteEnd(of: entry, at: reference)
    }

    /// Takes the entry's share from the counters, before it changes or goes.
    @inline(__always)
    private mutating func uncount(_ entry: Entry, at reference: EntryReference) {
        adjustCounters(for: entry, at: reference, by: -1)
    }

    @inline(__always)
    private mutating func adjustCounters(for entry: Entry, at reference: EntryReference, by sign: Int) {
        guard entry.isOrdinary else { return adjustSums(for: entry, at: reference, by: sign) }
        if countsEveryEntry { adjustLedgers(for: entry, at: reference, by: sign) }
        if entry.expires { sums.expiring.add(sign, to: .zero) }
    }

    @inline(never)
    private mutating func adjustLedgers(for entry: Entry, at reference: EntryReference, by sign: Int) {
        if digests.covers(reference) { digests.add(entry, by: sign) }
        if isAccountedFor(entry) { adjustKeySpace(of: entry, at: reference, by: sign) }
        if scope.pins(entry) { adjustPins(at: reference, by: sign) }
        guard sign < 0, isFlushed(entry), !entry.isTombstone else { return }
        shared.fences.noteRemoval(from: entry.keySpace)
        if entry.keySpace == .zero { slotCounts.noteSwept(inSlot: entry.slotIndex) }
    }

    /// Counts an entry that is not a plain value.
    @inline(never)
    private mutating func adjustSums(for entry: Entry, at reference: EntryReference, by sign: Int) {
        if countsEveryEntry || isAccountedFor(entry) { adjustLedgers(for: entry, at: reference, by: sign) }
        if entry.isTombstone { hasHeldTombstone = true }
        if !entry.isValueOfSpaceZero { slotCounts.add(-sign, toSlot: entry.slotIndex) }
        let byteCount = arena.placeByteCount(of: reference)
        sums.add(entry, placeByteCount: byteCount, by: sign)
        if let indexClass = TagIndexClass(of: entry) {
            shared.tagIndexes.add(sign * byteCount, to: indexClass)
        }
        if sign > 0, entry.isLabelled { noteLabel(of: entry) }
    }

    private mutating func noteLabel(of entry: Entry) {
        shared.tags.note(entry.label)
        if entry.isInvalidated(by: shared.tags) { hasNewInvalidEntries = true }
    }

    /// Adds a value to the account of its key space, or takes it away.
    @inline(never)
    private mutating func adjustKeySpace(of entry: Entry, at reference: EntryReference, by sign: Int) {
        let space = entry.keySpace
        guard isAccountedFor(entry) else { return }
        let byteCount = sign * arena.placeByteCount(of: reference)
        shared.keySpaces.add(entryCount: sign, byteCount: byteCount, to: space)
        if scope.pins(entry) { shared.keySpaces.add(pinnedByteCount: byteCount, to: space) }
        if TagIndexClass(ofAnySize: entry)?.isLikely == true {
            shared.keySpaces.add(indexByteCount: byteCount, to: space)
        }
        arena.pages[arena.pageNumber(of: reference)].keySpaces |= 1 << space.number
    }

    @inline(__always)
    private func isAccountedFor(_ entry: Entry) -> Bool {
        (accountsForSpaceZero || entry.keySpace != .zero) && !entry.isTombstone
    }

    /// Checks that index, arena, budget and sums agree, and adds up what each key space has here, by its number.
    ///
    /// `otherByteCount`: the bytes of the budget that are used outside this table, by the evictor.
    ///
    /// - Complexity: O(n).
    mutating func checkInvariants(otherByteCount: Int, keySpaceByteCounts: inout [Int]) {
        reclaimAll(pollLimit: 1_024)
        precondition(retired.isEmpty, "\(retired.waitingByteCount) bytes wait for readers")
        precondition(budget.usedByteCount <= budget.limitInBytes, "\(budget.usedByteCount) bytes are used")
        precondition(
            arena.byteCount + index.byteCount + otherByteCount == budget.usedByteCount,
            "\(arena.byteCount) + \(index.byteCount) + \(otherByteCount) bytes, not \(budget.usedByteCount)"
        )
        arena.checkInvariants()
        index.checkInvariants { reference in
            let entry = arena.entry(at: reference)
            precondition(
                entry.marks.contains(.held), "the index refers to a free place, \(reference.rawValue)")
            return fingerprint(of: entry)
        }
        var (position, entryCount, expected) = (ArenaPosition(), 0, Sums())
        var pinned = 0
        while let (entry, reference) = arena.nextEntry(from: &position) {
            let placeByteCount = arena.placeByteCount(of: reference)
            precondition(location(of: reference, fingerprint(of: entry)).reference == reference)
            precondition(entry.byteCount <= placeByteCount)
            entryCount += 1
            expected.add(entry, placeByteCount: placeByteCount, by: 1)
            if scope.pins(entry) { pinned += arena.grossByteCount(of: reference) }
            guard isAccountedFor(entry) else { continue }
            precondition(
                arena.pages[position.pageNumber].keySpaces >> entry.keySpace.number & 1 == 1,
                "page \(position.pageNumber) does not know a key space")
            keySpaceByteCounts[Int(entry.keySpace.number)] += placeByteCount
        }
        precondition(entryCount == index.count, "\(entryCount) entries, \(index.count) references")
        precondition(expected == sums, "the entries add up to \(expected), not \(sums)")
        precondition(pinned == pinnedByteCount, "\(pinned) bytes are pinned, not \(pinnedByteCount)")
        slotCounts.checkInvariants(against: arena)
        if digests.isComplete { digests.checkInvariants(against: arena) }
    }

    // MARK: Limits

    /// Beyond this, tombstones make room before live entries do, and expired values leave none.
    var tombstoneLimitInBytes: Int { budget.reachableLimitInBytes / 4 }

    /// Whether there may be a value that the policy allows to evict.
    var hasEvictableValues: Bool {
        scope == .allKeys || scope == .expiringKeys && sums.expiring != ExpiringCounts()
    }

    /// The size above which an entry is freed before its replacement is allocated.
    var hugeEntryByteCount: Int { budget.hugeEntryByteCount }

    /// The bytes that entries cannot use: the current index and tables, and two pages by which the index may grow.
    var fixedByteCount: Int {
        index.byteCount + 2 * directory.overflows.growthByteCount + arena.tableByteCount
    }

    /// The lowest limit that fits the largest value beside the current index and tables, and leaves at least half for entries.
    var leastLimitInBytes: Int {
        // A quarter is for the index, which may grow. A 32nd is for the probation queue and the ghost table.
        max(
            (settings.largestValueEntryByteCount + 2) / 3 * 4, 2 * index.byteCount,
            (fixedByteCount + settings.largestValueEntryByteCount) * 32 / 31 + 1)
    }

    /// Whether the limit of the store was lowered so far that not all shards can hold the largest value at once.
    private var isSqueezed: Bool {
        settings.equalShareInBytes < min(settings.initialShareInBytes, leastLimitInBytes)
    }

    /// The part of its limit that the shard does not give to other shards.
    var keptLimitInBytes: Int { isSqueezed ? settings.equalShareInBytes / 2 : leastLimitInBytes }

    /// The least equal share: the half of it that the shard keeps has room for entries beside the tables that do not shrink.
    var leastShareInBytes: Int {
        max(32 * arena.pageByteCount, 3 * (arena.tableByteCount + directory.overflows.byteCount))
    }

    /// The limit up to which the shard may overdraw: its kept limit, but at most an equal share, so that all shards can have it at once.
    ///
    /// Tables that remain from a time when the shard was much larger come on top.
    var guaranteeInBytes: Int {
        let share = settings.equalShareInBytes
        return min(keptLimitInBytes, share + max(0, arena.tableByteCount - share / 8))
    }

    /// The bytes that the shard can give to other shards.
    var spareByteCount: Int { max(0, budget.limitInBytes - keptLimitInBytes) }

    /// Adapts to what an equal share is after the limit of the store has changed.
    mutating func setEqualShare(_ byteCount: Int) {
        settings.equalShareInBytes = byteCount
        renewGuarantee()
    }

    /// Adapts the guarantee of the budget to index and tables as they are.
    mutating func renewGuarantee(atMost byteCount: Int = .max) {
        budget.setGuarantee(min(guaranteeInBytes, byteCount), equalShareInBytes: settings.equalShareInBytes)
    }

    /// Lets a squeezed shard overdraw for the largest value, until its guarantee is renewed.
    mutating func borrowMemory() {
        guard isSqueezed else { return }
        hasLoan = true
        budget.setGuarantee(leastLimitInBytes, equalShareInBytes: settings.equalShareInBytes)
    }

    /// Returns the unused part of the shard's limit to the reserve.
    mutating func releaseMemory() {
        budget.release(downTo: 0)
        renewGuarantee()
    }
}

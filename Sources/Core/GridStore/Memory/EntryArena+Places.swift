/// Taking and freeing places.
extension EntryArena {
    /// Takes a place for an entry, from free memory or from a new page.
    ///
    /// Returns `nil` when neither is to be had within the budget.
    mutating func allocate(byteCount: Int, budget: inout MemoryBudget) -> EntryReference? {
        let size = Self.rounded(byteCount)
        guard let sizeClass = classes.sizeClass(forByteCount: byteCount) else {
            let record = PageRecord(
                placeByteCount: UInt32(size), use: .largeEntry, placeCount: 1, occupiedCount: 1, usedCount: 1)
            return addPage(record, budget: &budget).map { reference(page: $0, placeIndex: 0) }
        }
        if state(of: sizeClass).freeCount > 0 { return takeUniformPlace(ofClass: sizeClass) }
        if !isCommon(sizeClass) {
            if let place = takeGap(forClass: sizeClass) { return place }
            guard sizeClass <= SizeClasses.largestSmall else {
                return addMixedPage(budget: &budget) == nil ? nil : takeGap(forClass: sizeClass)
            }
        }
        let record = PageRecord(
            placeByteCount: UInt32(size), use: .places, placeCount: UInt16(pageByteCount / size))
        guard let number = addPage(record, budget: &budget) else { return nil }
        attach(number)
        return takeUniformPlace(ofClass: sizeClass)
    }

    /// Makes an entry a page of the arena; returns `nil` when the budget has no room for the page's record.
    mutating func adopt(_ entry: GrowableEntry, budget: inout MemoryBudget) -> EntryReference? {
        let record = PageRecord(
            placeByteCount: UInt32(Self.rounded(entry.entry.byteCount)), use: .growableEntry, placeCount: 1,
            occupiedCount: 1, usedCount: 1)
        return addPage(record, adopting: entry, budget: &budget).map { reference(page: $0, placeIndex: 0) }
    }

    /// Whether ``allocate(byteCount:budget:)`` would find a place without a new page.
    func hasPlace(ofClass sizeClass: Int) -> Bool {
        state(of: sizeClass).freeCount > 0
            || !isCommon(sizeClass) && gaps.fit(byteCount: sizeClass * SizeClasses.granuleByteCount) != nil
    }

    @inline(__always)
    private func state(of sizeClass: Int) -> ClassState {
        classStates.isEmpty ? ClassState() : classStates[sizeClass]
    }

    /// Whether a class has so much memory that a half-empty page does not matter, and is one of few such classes.
    ///
    /// Its new entries stay out of gaps, so that mixed pages drain when values come to have few sizes. Otherwise each entry would
    /// take the place of one of its size, and the remainders between them would never be used.
    private func isCommon(_ sizeClass: Int) -> Bool {
        Int(state(of: sizeClass).takenCount) * sizeClass * SizeClasses.granuleByteCount
            >= max(16 * pageByteCount, byteCount / 64)
    }

    /// Takes a place in the pages that exist, for an entry that is moved.
    mutating func takePlace(ofClass sizeClass: Int) -> EntryReference? {
        classStates[sizeClass].freeCount > 0
            ? takeUniformPlace(ofClass: sizeClass) : takeGap(forClass: sizeClass)
    }

    private mutating func takeUniformPlace(ofClass sizeClass: Int) -> EntryReference {
        let number = Int(classStates[sizeClass].firstPage) - 1
        let placeIndex: Int
        if pages[number].firstFree != 0 {
            placeIndex = Int(pages[number].firstFree) - 1
            let place = entry(at: reference(page: number, placeIndex: placeIndex))
            pages[number].firstFree = place.nextFree
            unpoison(reference(page: number, placeIndex: placeIndex))
        } else {
            placeIndex = Int(pages[number].usedCount)
            pages[number].usedCount += 1
        }
        pages[number].occupiedCount += 1
        classStates[sizeClass].freeCount -= 1
        classStates[sizeClass].takenCount += 1
        if freePlaceCount(ofPage: number) == 0 { unlink(number) }
        return reference(page: number, placeIndex: placeIndex)
    }

    /// Frees a place that no reader can see any more, and its page if that becomes empty.
    mutating func free(_ reference: EntryReference, budget: inout MemoryBudget) {
        let number = pageNumber(of: reference)
        precondition(pages[number].occupiedCount > 0, "the place \(reference.rawValue) is freed twice")
        if pages[number].use == .places {
            if freePlaceCount(ofPage: number) == 0 { link(number) }
            classStates[pages[number].sizeClass].freeCount += 1
            poison(reference)
            entry(at: reference).nextFree = pages[number].firstFree
            pages[number].firstFree = UInt16(placeIndex(of: reference) + 1)
        }
        switch pages[number].use {
        case .places, .evacuated: classStates[pages[number].sizeClass].takenCount -= 1
        case .mixed: freeMixedPlace(reference, inPage: number)
        case .none, .largeEntry, .growableEntry: break
        }
        pages[number].occupiedCount -= 1
        releaseIfEmpty(page: number, budget: &budget)
    }

    @inline(__always)
    mutating func releaseIfEmpty(page number: Int, budget: inout MemoryBudget) {
        guard pages[number].occupiedCount == 0 else { return }
        if pages[number].use == .places { detach(number) }
        if pages[number].use == .mixed {
            detachGaps(ofPage: number)
            mixedByteCount -= pageByteCount
        }
        releaseDetached(number, budget: &budget)
    }

    /// Poisons a place that no reader can see.
    @inline(__always)
    func poison(_ reference: EntryReference) {
        if Poison.isEnabled { entry(at: reference).poison(placeByteCount: placeByteCount(of: reference)) }
    }

    @inline(__always)
    func unpoison(_ reference: EntryReference) {
        if Poison.isEnabled { entry(at: reference).unpoison(placeByteCount: placeByteCount(of: reference)) }
    }

    /// Stops allocating from a page, so that its entries can be moved out; does nothing and returns `false` unless other pages have
    /// enough free memory for them.
    ///
    /// The entries of a uniform page then all fit, and it is released with its last place. Those of a mixed page may not fit the gaps.
    /// No place may be freed until ``endEvacuation(ofPage:)``.
    mutating func beginEvacuation(ofPage number: Int) -> Bool {
        switch pages[number].use {
        case .none, .largeEntry, .growableEntry, .evacuated:
            return false
        case .places:
            let freeCount =
                Int(classStates[pages[number].sizeClass].freeCount) - freePlaceCount(ofPage: number)
            guard occupiedCount(ofPage: number) <= freeCount else { return false }
            detach(number)
            pages[number].use = .evacuated
        case .mixed:
            guard Int(pages[number].placeCount) * SizeClasses.granuleByteCount <= gapByteCount else {
                return false
            }
            detachGaps(ofPage: number)
        }
        return true
    }

    mutating func endEvacuation(ofPage number: Int) {
        if pages[number].use == .mixed { attachGaps(ofPage: number) }
    }

    private mutating func releaseDetached(_ number: Int, budget: inout MemoryBudget) {
        let size = byteCount(ofPage: pages[number])
        // No reader can see an entry in the page any more.
        directory.entryPages.remove(number)
        pages[number] = PageRecord(nextPage: firstUnusedRecord)
        firstUnusedRecord = UInt32(number) + 1
        byteCount -= size
        budget.giveBack(size)
    }

    /// The next entry of a page that the index refers to, from the place with index `placeIndex` on, which is advanced behind it.
    func nextEntry(inPage number: Int, from placeIndex: inout Int) -> (Entry, EntryReference)? {
        places(ofPage: number)?.nextEntry(from: &placeIndex)
    }

    /// The next entry in any page that the index refers to, from `position` on, which is advanced past it.
    func nextEntry(from position: inout ArenaPosition) -> (Entry, EntryReference)? {
        while position.pageNumber < pageCount {
            if let next = nextEntry(inPage: position.pageNumber, from: &position.placeIndex) { return next }
            position = ArenaPosition(pageNumber: position.pageNumber + 1)
        }
        return nil
    }

    /// The places of a page; `nil` when the page is not there.
    @inline(__always)
    func places(ofPage number: Int) -> PagePlaces? {
        guard number < pages.count, pages[number].usedCount > 0 else { return nil }
        guard pages[number].use != .mixed else { return .mixed(mixedPage(number)) }
        let origin = reference(page: number, placeIndex: 0)
        return .uniform(
            first: entry(at: origin), origin, byteCount: Int(pages[number].placeByteCount),
            count: Int(pages[number].usedCount))
    }

    /// Whether an entry can lie at `reference`: pages come and go, and so do their places.
    func isPlace(_ reference: EntryReference) -> Bool {
        let number = pageNumber(of: reference)
        guard number < pages.count, pages[number].use != .none else { return false }
        guard pages[number].use != .mixed else { return mixedPage(number).hasPlace(reference) }
        let index = placeIndex(of: reference)
        return index < Int(pages[number].usedCount)
            && self.reference(page: number, placeIndex: index) == reference
    }

    func freePlaceCount(ofPage number: Int) -> Int {
        Int(pages[number].placeCount) - Int(pages[number].occupiedCount)
    }

    func occupiedCount(ofPage number: Int) -> Int { Int(pages[number].occupiedCount) }

    /// Whether entries that leave a page make room in it for one of `sizeClass`.
    func serves(_ sizeClass: Int, page number: Int) -> Bool {
        pages[number].use == .mixed ? !isCommon(sizeClass) : pages[number].sizeClass == sizeClass
    }

    /// The first page from `number` on that satisfies `isWanted`.
    func firstPage(from number: Int, where isWanted: (PageRecord) -> Bool) -> Int? {
        (min(number, pages.count)..<pages.count).first { isWanted(pages[$0]) }
    }

    /// The first page from `hand` on that satisfies `isWanted`, wrapping around at the end.
    func nextPage(from hand: Int, where isWanted: (PageRecord) -> Bool) -> Int? {
        firstPage(from: hand, where: isWanted) ?? firstPage(from: 0, where: isWanted)
    }

    private func reference(page number: Int, placeIndex: Int) -> EntryReference {
        EntryReference(
            rawValue: UInt32(number) << directory.granuleBitCount
                | UInt32(placeIndex * pages[number].sizeClass))
    }

    func byteCount(ofPage page: PageRecord) -> Int {
        switch page.use {
        case .none, .growableEntry: 0
        case .places, .evacuated: uniformPageByteCount(placeByteCount: Int(page.placeByteCount))
        case .mixed: pageByteCount
        case .largeEntry: Int(page.placeByteCount)
        }
    }

    /// A uniform page ends with its last place, unless that saves little: pages of one size leave no holes in the pool.
    func uniformPageByteCount(placeByteCount: Int) -> Int {
        let rest = pageByteCount % placeByteCount
        return rest > max(pageByteCount / 64, SizeClasses.largestSmall * SizeClasses.granuleByteCount)
            ? pageByteCount - rest : pageByteCount
    }

    private func placeIndex(of reference: EntryReference) -> Int {
        let granule = Int(reference.rawValue & (1 << directory.granuleBitCount - 1))
        return granule / pages[pageNumber(of: reference)].sizeClass
    }

    /// Adds a page with this record; returns its number.
    mutating func addPage(
        _ record: PageRecord, adopting entry: GrowableEntry? = nil, budget: inout MemoryBudget
    ) -> Int? {
        let size = byteCount(ofPage: record)
        let cost = cost(ofPage: size)
        guard budget.findRoom(for: cost) else { return nil }
        guard firstUnusedRecord != 0 || UInt64(pages.count) < 1 << UInt64(32 - directory.granuleBitCount)
        else {
            return nil
        }
        budget.take(cost)
        byteCount += cost
        if classStates.isEmpty { classStates = RawTable(repeating: ClassState(), count: classes.largest + 1) }
        let number: Int
        if firstUnusedRecord != 0 {
            number = Int(firstUnusedRecord) - 1
            firstUnusedRecord = pages[number].nextPage
        } else {
            number = pages.count
            pages.append(PageRecord())
        }
        if let entry {
            directory.entryPages.add(number, adopting: entry)
        } else {
            directory.entryPages.add(number, byteCount: size)
        }
        pages[number] = record
        return number
    }
}

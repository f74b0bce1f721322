/// Taking and freeing places.
extension EntryArena {
    /// Takes a place for an entry, from the class's free places or from a new page.
    ///
    /// Returns `nil` when neither is to be had within the budget.
    mutating func allocate(byteCount: Int, budget: inout MemoryBudget) -> EntryReference? {
        guard let sizeClass = classes.sizeClass(forByteCount: byteCount) else {
            let pageByteCount = Self.rounded(byteCount)
            guard
                let number = addPage(
                    .largeEntry, byteCount: pageByteCount, placeByteCount: pageByteCount, sizeClass: 0,
                    budget: &budget)
            else { return nil }
            pages[number].occupiedCount = 1
            pages[number].usedCount = 1
            return EntryReference(rawValue: UInt32(number) << directory.granuleBitCount)
        }
        if classStates[sizeClass].freeCount == 0 {
            let placeByteCount = SizeClasses.granules(ofClass: sizeClass) * SizeClasses.granuleByteCount
            guard
                let number = addPage(
                    .places, byteCount: pageByteCount, placeByteCount: placeByteCount, sizeClass: sizeClass,
                    budget: &budget)
            else { return nil }
            attach(number)
        }
        return takePlace(ofClass: sizeClass)
    }

    /// Takes a free place of a class.
    ///
    /// - Precondition: the class has one.
    mutating func takePlace(ofClass sizeClass: Int) -> EntryReference {
        precondition(classStates[sizeClass].freeCount > 0, "class \(sizeClass) has no free place")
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
        if freePlaceCount(ofPage: number) == 0 { unlink(number) }
        return reference(page: number, placeIndex: placeIndex)
    }

    /// Frees a place that no reader can see any more, and its page if that becomes empty.
    mutating func free(_ reference: EntryReference, budget: inout MemoryBudget) {
        let number = pageNumber(of: reference)
        precondition(pages[number].occupiedCount > 0, "the place \(reference.rawValue) is freed twice")
        if pages[number].use == .places {
            if freePlaceCount(ofPage: number) == 0 { link(number) }
            classStates[Int(pages[number].sizeClass)].freeCount += 1
            poison(reference)
            entry(at: reference).nextFree = pages[number].firstFree
            pages[number].firstFree = UInt16(placeIndex(of: reference) + 1)
        }
        pages[number].occupiedCount -= 1
        guard pages[number].occupiedCount == 0 else { return }
        if pages[number].use == .places { detach(number) }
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

    /// Stops allocating from a page, so that the page is released with its last place; does nothing and returns `false` unless its
    /// entries fit into other pages of its class.
    mutating func beginEvacuation(ofPage number: Int) -> Bool {
        guard pages[number].use == .places else { return false }
        let freeCount = classStates[sizeClass(ofPage: number)].freeCount - freePlaceCount(ofPage: number)
        guard occupiedCount(ofPage: number) <= freeCount else { return false }
        detach(number)
        pages[number].use = .evacuated
        return true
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
        let usedCount = Int(pages[number].usedCount)
        while placeIndex < usedCount {
            let candidate = reference(page: number, placeIndex: placeIndex)
            placeIndex += 1
            let entry = entry(at: candidate)
            if entry.marks.contains(.held) { return (entry, candidate) }
        }
        return nil
    }

    /// The next entry in any page that the index refers to, from `position` on, which is advanced past it.
    func nextEntry(from position: inout ArenaPosition) -> (Entry, EntryReference)? {
        while position.pageNumber < pageCount {
            if let next = nextEntry(inPage: position.pageNumber, from: &position.placeIndex) { return next }
            position = ArenaPosition(pageNumber: position.pageNumber + 1)
        }
        return nil
    }

    /// The places of a page that have ever been used; `nil` when the page is not there.
    func places(ofPage number: Int) -> PagePlaces? {
        guard number < pages.count, pages[number].usedCount > 0 else { return nil }
        return PagePlaces(
            first: entry(at: reference(page: number, placeIndex: 0)),
            stride: Int(pages[number].placeByteCount),
            count: Int(pages[number].usedCount))
    }

    /// Whether an entry can lie at `reference`: pages come and go, and so do their places.
    func isPlace(_ reference: EntryReference) -> Bool {
        let number = pageNumber(of: reference)
        guard number < pages.count, pages[number].use != .none else { return false }
        let index = placeIndex(of: reference)
        return index < Int(pages[number].usedCount)
            && self.reference(page: number, placeIndex: index) == reference
    }

    /// Whether at least half of a page is free.
    func isSparse(page number: Int) -> Bool {
        occupiedCount(ofPage: number) * 2 <= Int(pages[number].placeCount)
    }

    func freePlaceCount(ofPage number: Int) -> Int {
        Int(pages[number].placeCount) - Int(pages[number].occupiedCount)
    }

    func occupiedCount(ofPage number: Int) -> Int { Int(pages[number].occupiedCount) }

    func sizeClass(ofPage number: Int) -> Int { Int(pages[number].sizeClass) }

    /// The first page from `number` on that satisfies `isWanted`.
    func firstPage(from number: Int, where isWanted: (PageRecord) -> Bool) -> Int? {
        (min(number, pages.count)..<pages.count).first { isWanted(pages[$0]) }
    }

    /// The first page from `hand` on that satisfies `isWanted`, wrapping around at the end.
    func nextPage(from hand: Int, where isWanted: (PageRecord) -> Bool) -> Int? {
        firstPage(from: hand, where: isWanted) ?? firstPage(from: 0, where: isWanted)
    }

    func reference(page number: Int, placeIndex: Int) -> EntryReference {
        let granules = Int(pages[number].placeByteCount) / SizeClasses.granuleByteCount
        return EntryReference(
            rawValue: UInt32(number) << directory.granuleBitCount | UInt32(placeIndex * granules))
    }

    func byteCount(ofPage page: PageRecord) -> Int {
        switch page.use {
        case .none: 0
        case .places, .evacuated: pageByteCount
        case .largeEntry: Int(page.placeByteCount)
        }
    }

    private func placeIndex(of reference: EntryReference) -> Int {
        let granule = Int(reference.rawValue & (1 << directory.granuleBitCount - 1))
        return granule * SizeClasses.granuleByteCount / placeByteCount(of: reference)
    }

    private mutating func addPage(
        _ use: PageRecord.Use, byteCount size: Int, placeByteCount: Int, sizeClass: Int,
        budget: inout MemoryBudget
    ) -> Int? {
        let cost = cost(ofPage: size)
        guard budget.findRoom(for: cost) else { return nil }
        guard firstUnusedRecord != 0 || UInt64(pages.count) < 1 << UInt64(32 - directory.granuleBitCount)
        else {
            return nil
        }
        budget.take(cost)
        byteCount += cost
        let number: Int
        if firstUnusedRecord != 0 {
            number = Int(firstUnusedRecord) - 1
            firstUnusedRecord = pages[number].nextPage
        } else {
            number = pages.count
            pages.append(PageRecord())
        }
        directory.entryPages.add(number, byteCount: size)
        pages[number] = PageRecord(
            placeByteCount: UInt32(placeByteCount), use: use, sizeClass: UInt8(sizeClass),
            placeCount: UInt16(size / placeByteCount))
        return number
    }
}

/// The places of one page, as a view for a walk through all of them; valid until a place is freed.
struct PagePlaces {
    fileprivate let first: Entry
    fileprivate let stride: Int
    let count: Int

    /// The entry at a place below ``count``, if the index refers to it.
    @inline(__always)
    subscript(placeIndex: Int) -> Entry? {
        let entry = first.advanced(by: placeIndex &* stride)
        return entry.marks.contains(.held) ? entry : nil
    }

    /// Prefetches the start of each place, so that a walk does not wait for one cache miss after another.
    func prefetch() {
        for placeIndex in 0..<count { first.advanced(by: placeIndex &* stride).prefetch() }
    }
}

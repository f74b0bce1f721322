/// Places in mixed pages, and the totals of those pages.
extension EntryArena {
    @inline(__always)
    func mixedPage(_ number: Int) -> MixedPage {
        MixedPage(number: number, in: directory)
    }

    /// The free bytes of a page; zero unless it is mixed.
    func gapByteCount(ofPage number: Int) -> Int {
        guard pages[number].use == .mixed else { return 0 }
        return Int(pages[number].placeCount - pages[number].usedCount) * SizeClasses.granuleByteCount
    }

    /// Adds a mixed page; returns its number if the budget had room.
    mutating func addMixedPage(budget: inout MemoryBudget) -> Int? {
        let granuleCount = MixedPage.capacityInGranules(in: directory)
        let record = PageRecord(use: .mixed, placeCount: UInt16(granuleCount))
        guard let number = addPage(record, budget: &budget) else { return nil }
        mixedPage(number).format(&gaps)
        mixedByteCount += pageByteCount
        gapByteCount += granuleCount * SizeClasses.granuleByteCount
        return number
    }

    /// Takes a place from the gap that fits best, if one fits.
    mutating func takeGap(forClass sizeClass: Int) -> EntryReference? {
        guard gapByteCount > 0, let gap = gaps.fit(byteCount: sizeClass * SizeClasses.granuleByteCount) else {
            return nil
        }
        let (reference, number) = (gap.reference, pageNumber(of: gap.reference))
        mixedPage(number).take(sizeClass, of: gap, &gaps)
        pages[number].usedCount += UInt16(sizeClass)
        pages[number].occupiedCount += 1
        classStates[sizeClass].takenCount += 1
        gapByteCount -= sizeClass * SizeClasses.granuleByteCount
        return reference
    }

    mutating func freeMixedPlace(_ reference: EntryReference, inPage number: Int) {
        let granuleCount = mixedPage(number).free(reference, &gaps)
        pages[number].usedCount -= UInt16(granuleCount)
        classStates[granuleCount].takenCount -= 1
        gapByteCount += granuleCount * SizeClasses.granuleByteCount
        freedByteCount += granuleCount * SizeClasses.granuleByteCount
    }

    /// Withdraws the gaps of a mixed page, so that none of them is taken.
    mutating func detachGaps(ofPage number: Int) {
        mixedPage(number).forEachGap { gaps.remove($0) }
        gapByteCount -= gapByteCount(ofPage: number)
    }

    mutating func attachGaps(ofPage number: Int) {
        mixedPage(number).forEachGap { gaps.insert($0) }
        gapByteCount += gapByteCount(ofPage: number)
    }

    func checkMixedPages() {
        var (size, free, gapCount) = (0, 0, 0)
        for number in 0..<pageCount where pages[number].use == .mixed {
            precondition(mixedPage(number).checkedGranuleCount() == pages[number].usedCount, "page \(number)")
            size += byteCount(ofPage: pages[number])
            free += gapByteCount(ofPage: number)
            mixedPage(number).forEachGap { _ in gapCount += 1 }
        }
        precondition((size, free) == (mixedByteCount, gapByteCount), "\(free) of \(size) bytes are free")
        precondition(gapCount == gaps.checkedCount(), "not all of \(gapCount) gaps are offered")
    }
}

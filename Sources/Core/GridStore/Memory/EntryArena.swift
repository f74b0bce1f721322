/// Names an entry of one arena: the number of its page, then the granule within the page.
///
/// Unlike a pointer it fits in 32 bits, and it is the same in every run.
struct EntryReference: Hashable, BitwiseCopyable {
    let rawValue: UInt32
}

/// Where a walk through the places of an arena goes on.
struct ArenaPosition {
    var pageNumber = 0
    /// Not zero when the walk is within the page; in a mixed page it counts granules.
    var placeIndex = 0
}

/// The memory in which one shard keeps its entries.
///
/// Memory is allocated one page at a time. A page is divided into *places*, which hold one entry each. A *uniform* page has places of
/// one size class, which are the cheapest to take and to free. But the last page of each class is half empty, so only small classes and
/// *common* ones, which have much of the shard's memory, get such pages. All others share *mixed* pages (``MixedPage``). An entry above
/// the largest class gets a page of its own size. An empty page is released at once, so memory follows the sizes that are written.
///
/// Source: Bonwick, "The Slab Allocator" (USENIX 1994), with entries that can be moved because only the index
/// refers to them.
struct EntryArena: ~Copyable {
    /// The uniform pages of one class that have a free place, and how many such places there are.
    struct ClassState: BitwiseCopyable {
        var firstPage: UInt32 = 0
        var freeCount: Int32 = 0
        /// How many places of the class are taken, in pages of either kind.
        var takenCount: Int32 = 0
    }

    let classes: SizeClasses
    let pageByteCount: Int
    /// Where the pages are.
    let directory: ShardDirectory
    var pages = RawTable<PageRecord>()
    /// Empty until there is a page, so that an empty store takes little memory.
    var classStates = RawTable<ClassState>()
    var gaps: MemoryShelf<Gap>
    var firstUnusedRecord: UInt32 = 0
    /// The bytes of the mixed pages, and how many of them are free.
    var (mixedByteCount, gapByteCount) = (0, 0)
    /// The bytes of all places that were ever freed in mixed pages.
    var freedByteCount = 0
    /// The bytes that pages, large entries and the tables take.
    var byteCount = 0

    /// Makes an arena that has no pages yet.
    ///
    /// - Precondition: `pageByteCount` is a power of two in 4,096...65,536.
    init(pageByteCount: Int, directory: ShardDirectory, budget: inout MemoryBudget) {
        precondition(
            (4_096...65_536).contains(pageByteCount) && pageByteCount.nonzeroBitCount == 1,
            "a page of \(pageByteCount) bytes")
        self.pageByteCount = pageByteCount
        self.directory = directory
        // At least four places to a page bound what the end of a page wastes. Larger entries are allocated on their own.
        classes = SizeClasses(largestPlaceByteCount: pageByteCount / 4)
        gaps = MemoryShelf(largestByteCount: pageByteCount)
        removeAll(budget: &budget)
    }

    /// Releases all pages and resets the arena; no reader may be active.
    mutating func removeAll(budget: inout MemoryBudget) {
        directory.entryPages.removeAll()
        pages = RawTable()
        classStates = RawTable()
        gaps = MemoryShelf(largestByteCount: pageByteCount)
        (mixedByteCount, gapByteCount) = (0, 0)
        firstUnusedRecord = 0
        byteCount = tableByteCount
        budget.take(byteCount)
    }

    var pageCount: Int { pages.count }

    /// The bytes of the arena's tables, which never shrink.
    var tableByteCount: Int {
        classStates.byteCount + gaps.byteCount + pages.byteCount + directory.entryPages.byteCount
    }

    /// What one more page of `byteCount` bytes costs, the growth of tables included.
    func cost(ofPage byteCount: Int) -> Int {
        guard firstUnusedRecord == 0 else { return byteCount }
        let classByteCount = classStates.isEmpty ? (classes.largest + 1) * MemoryLayout<ClassState>.stride : 0
        return byteCount + classByteCount + pages.growthByteCount
            + directory.entryPages.growthByteCount(forPage: pages.count)
    }

    @inline(__always)
    func entry(at reference: EntryReference) -> Entry { directory.entry(at: reference) }

    func pageNumber(of reference: EntryReference) -> Int {
        Int(reference.rawValue >> directory.granuleBitCount)
    }

    /// The bytes that the place of an entry takes.
    func placeByteCount(of reference: EntryReference) -> Int {
        let number = pageNumber(of: reference)
        guard pages[number].use == .mixed else { return Int(pages[number].placeByteCount) }
        return mixedPage(number).granuleCount(ofPlace: reference) * SizeClasses.granuleByteCount
    }

    /// The bytes of an entry, including its share of a page, of the page's record and of the index; a move does not change them.
    func grossByteCount(of reference: EntryReference) -> Int {
        let size = placeByteCount(of: reference)
        guard classes.sizeClass(forByteCount: size) != nil else { return size + 96 + 12 }
        return (uniformPageByteCount(placeByteCount: size) + 96) / (pageByteCount / size) + 12
    }

    /// Records the entry's expiry or tombstone timestamp in its page's ``PageEnds``.
    @inline(__always)
    mutating func noteEnd(of entry: Entry, at reference: EntryReference) {
        guard entry.isTombstone || entry.expires else { return }
        pages[pageNumber(of: reference)].ends.note(entry)
    }

    /// Rounds up to whole granules.
    static func rounded(_ byteCount: Int) -> Int {
        SizeClasses.granules(forByteCount: byteCount) * SizeClasses.granuleByteCount
    }

    /// Checks that pages, classes and sizes agree.
    func checkInvariants() {
        var freeCounts = [Int](repeating: 0, count: classStates.count)
        var takenCounts = freeCounts
        var size = tableByteCount
        for number in 0..<pageCount {
            size += byteCount(ofPage: pages[number])
            var placeIndex = 0
            var occupied = 0
            while let (_, reference) = nextEntry(inPage: number, from: &placeIndex) {
                occupied += 1
                if let sizeClass = classes.sizeClass(forByteCount: placeByteCount(of: reference)) {
                    takenCounts[sizeClass] += 1
                }
            }
            precondition(
                occupied == occupiedCount(ofPage: number), "page \(number) holds \(occupied) entries")
            guard pages[number].use != .none else { continue }
            precondition(occupied > 0, "page \(number) is empty and was not released")
            if pages[number].use == .places {
                freeCounts[pages[number].sizeClass] += freePlaceCount(ofPage: number)
            }
        }
        precondition(size == byteCount, "\(size) bytes in pages and tables, not \(byteCount)")
        checkMixedPages()
        for sizeClass in 0..<classStates.count {
            precondition(classStates[sizeClass].freeCount == freeCounts[sizeClass], "class \(sizeClass)")
            precondition(classStates[sizeClass].takenCount == takenCounts[sizeClass], "class \(sizeClass)")
            precondition(linkedFreeCount(ofClass: sizeClass) == freeCounts[sizeClass], "class \(sizeClass)")
        }
    }

    private func linkedFreeCount(ofClass sizeClass: Int) -> Int {
        var count = 0
        var next = classStates[sizeClass].firstPage
        while next != 0 {
            let number = Int(next) - 1
            precondition(pages[number].sizeClass == sizeClass, "page \(number) is in a foreign class")
            precondition(freePlaceCount(ofPage: number) > 0, "page \(number) is full but offered")
            count += freePlaceCount(ofPage: number)
            next = pages[number].nextPage
        }
        return count
    }
}

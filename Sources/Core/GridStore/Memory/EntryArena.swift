/// Names an entry of one arena: the number of its page, then the granule within the page.
///
/// Unlike a pointer it fits in 32 bits, and it is the same in every run.
struct EntryReference: Hashable, BitwiseCopyable {
    let rawValue: UInt32
}

/// Where a walk through the places of an arena goes on.
struct ArenaPosition {
    var pageNumber = 0
    /// Not zero when the walk is within the page.
    var placeIndex = 0
}

/// The memory in which one shard keeps its entries.
///
/// Memory is allocated one page at a time. A page is divided into *places*: chunks of one size class, which hold one entry each. An
/// entry above the largest class gets a page of its own size. An empty page is released at once, so memory follows the sizes that are
/// written and does not stay with the class that had it first.
///
/// Source: Bonwick, "The Slab Allocator" (USENIX 1994), with entries that can be moved because only the index
/// refers to them.
struct EntryArena: ~Copyable {
    /// The pages of one class that have a free place, and how many such places there are.
    struct ClassState: BitwiseCopyable {
        var firstPage: UInt32 = 0
        var freeCount = 0
    }

    let classes: SizeClasses
    let pageByteCount: Int
    /// Where the pages are.
    let directory: ShardDirectory
    var pages = RawTable<PageRecord>()
    var classStates = RawTable<ClassState>()
    var firstUnusedRecord: UInt32 = 0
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
        classes = SizeClasses(largestSlotByteCount: pageByteCount / 4)
        removeAll(budget: &budget)
    }

    /// Releases all pages and resets the arena; no reader may be active.
    mutating func removeAll(budget: inout MemoryBudget) {
        directory.entryPages.removeAll()
        pages = RawTable()
        classStates = RawTable(repeating: ClassState(), count: classes.largest + 1)
        firstUnusedRecord = 0
        byteCount = classStates.byteCount
        budget.take(byteCount)
    }

    var pageCount: Int { pages.count }

    /// The bytes of the arena's tables, which never shrink.
    var tableByteCount: Int { classStates.byteCount + pages.byteCount + directory.entryPages.byteCount }

    /// What one more page of `byteCount` bytes costs, its record included.
    func cost(ofPage byteCount: Int) -> Int {
        guard firstUnusedRecord == 0 else { return byteCount }
        return byteCount + pages.growthByteCount + directory.entryPages.growthByteCount(forPage: pages.count)
    }

    @inline(__always)
    func entry(at reference: EntryReference) -> Entry { directory.entry(at: reference) }

    func pageNumber(of reference: EntryReference) -> Int {
        Int(reference.rawValue >> directory.granuleBitCount)
    }

    /// The bytes that the place of an entry takes.
    func placeByteCount(of reference: EntryReference) -> Int {
        Int(pages[pageNumber(of: reference)].placeByteCount)
    }

    /// The bytes of an entry, including its share of its page, of the page's record and of the index.
    func grossByteCount(of reference: EntryReference) -> Int {
        let page = pages[pageNumber(of: reference)]
        return (byteCount(ofPage: page) + 96) / Int(page.placeCount) + 12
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
        var size = tableByteCount
        for number in 0..<pageCount {
            size += byteCount(ofPage: pages[number])
            var placeIndex = 0
            var occupied = 0
            while nextEntry(inPage: number, from: &placeIndex) != nil { occupied += 1 }
            precondition(
                occupied == occupiedCount(ofPage: number), "page \(number) holds \(occupied) entries")
            guard pages[number].use != .none else { continue }
            precondition(occupied > 0, "page \(number) is empty and was not released")
            if pages[number].use == .places {
                freeCounts[sizeClass(ofPage: number)] += freePlaceCount(ofPage: number)
            }
        }
        precondition(size == byteCount, "\(size) bytes in pages and tables, not \(byteCount)")
        for sizeClass in 0..<classStates.count {
            precondition(classStates[sizeClass].freeCount == freeCounts[sizeClass], "class \(sizeClass)")
            precondition(linkedFreeCount(ofClass: sizeClass) == freeCounts[sizeClass], "class \(sizeClass)")
        }
    }

    private func linkedFreeCount(ofClass sizeClass: Int) -> Int {
        var count = 0
        var next = classStates[sizeClass].firstPage
        while next != 0 {
            let number = Int(next) - 1
            precondition(self.sizeClass(ofPage: number) == sizeClass, "page \(number) is in a foreign class")
            precondition(freePlaceCount(ofPage: number) > 0, "page \(number) is full but offered")
            count += freePlaceCount(ofPage: number)
            next = pages[number].nextPage
        }
        return count
    }
}

import Synchronization

/// Buckets numbered from zero, in pages that are added and removed one at a time and never move.
@safe struct BucketPages: ~Copyable {
    // Half words, so that what a look-up needs stays together; see ``DirectoryParts``.
    private let pageShift: UInt32
    private let pageCapacity: UInt32
    private let pageCount = Atomic<Int>(0)
    private let pages: PageDirectory

    init(pageByteCount: Int, memory: MemoryPool) {
        pageCapacity = UInt32(pageByteCount / HashBucket.byteCount)
        pageShift = UInt32(pageCapacity.trailingZeroBitCount)
        pages = PageDirectory(memory: memory)
    }

    private var pageByteCount: Int { Int(pageCapacity) * HashBucket.byteCount }

    var byteCount: Int { pageCount.load(ordering: .relaxed) * pageByteCount + pages.byteCount }

    /// How many buckets there are room for.
    var capacity: Int { pageCount.load(ordering: .relaxed) << Int(pageShift) }

    /// The bytes that another page takes.
    var growthByteCount: Int {
        pageByteCount + pages.growthByteCount(forPage: pageCount.load(ordering: .relaxed))
    }

    @inline(__always)
    func bucket(_ number: Int) -> HashBucket {
        // Masking shifts: the compiler need not know that the shift is below 64.
        let pageNumber = number &>> Int(pageShift)
        let offset = (number & Int(pageCapacity &- 1)) &* HashBucket.byteCount
        // Whoever knows the number of a bucket learned it after its page had been added; the offset is within the page.
        return unsafe HashBucket(at: pages[pageNumber].unsafelyUnwrapped + offset)
    }

    /// Adds a page of buckets, whose content is undefined; returns whether the budget had room.
    func addPage(budget: inout MemoryBudget) -> Bool {
        guard budget.findRoom(for: growthByteCount) else { return false }
        budget.take(growthByteCount)
        let number = pageCount.load(ordering: .relaxed)
        pages.add(number, byteCount: pageByteCount)
        pageCount.store(number + 1, ordering: .releasing)
        return true
    }

    /// Gives pages back behind the first `count` buckets, which nobody may be reading.
    ///
    /// Room for half a page of buckets stays at least, so that it takes many new ones until a page is added again.
    func removePages(behind count: Int, budget: inout MemoryBudget) {
        while capacity - count >= Int(pageCapacity) * 3 / 2 {
            let number = pageCount.load(ordering: .relaxed) - 1
            pageCount.store(number, ordering: .releasing)
            pages.remove(number)
            budget.giveBack(pageByteCount)
        }
    }

    /// Gives all pages back; nobody may be reading.
    func removeAll() {
        pageCount.store(0, ordering: .releasing)
        pages.removeAll()
    }
}

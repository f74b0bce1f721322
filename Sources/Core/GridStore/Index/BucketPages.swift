import Synchronization

/// Buckets numbered from zero, in pages that are added and removed one at a time and never move.
@safe struct BucketPages: ~Copyable {
    /// How many buckets a page has: few, because the last page of each ``IndexTable`` is half empty.
    private static var pageCapacity: Int { 32 }
    /// The bytes that a page takes from the pool, including the block header, which matters for so small a block.
    static var pageByteCount: Int { pageCapacity * HashBucket.byteCount + MemoryBlock.granuleByteCount }

    private let pages: PageDirectory
    private let pageCount = Atomic<Int>(0)

    init(memory: MemoryPool) {
        pages = PageDirectory(memory: memory)
    }

    var byteCount: Int { pageCount.load(ordering: .relaxed) * Self.pageByteCount + pages.byteCount }

    /// How many buckets there are room for.
    var capacity: Int { pageCount.load(ordering: .relaxed) * Self.pageCapacity }

    /// The bytes that another page takes.
    var growthByteCount: Int {
        Self.pageByteCount + pages.growthByteCount(forPage: pageCount.load(ordering: .relaxed))
    }

    @inline(__always)
    func bucket(_ number: Int) -> HashBucket {
        let pageNumber = Int(bitPattern: UInt(bitPattern: number) / UInt(Self.pageCapacity))
        let offset = (number & (Self.pageCapacity - 1)) &* HashBucket.byteCount
        // Safe because a bucket's number is published only after its page has been added, and the offset is within the page.
        return unsafe HashBucket(at: pages[pageNumber].unsafelyUnwrapped + offset)
    }

    /// Adds a page of buckets, whose content is undefined; returns whether the budget had room.
    func addPage(budget: inout MemoryBudget) -> Bool {
        guard budget.findRoom(for: growthByteCount) else { return false }
        budget.take(growthByteCount)
        let number = pageCount.load(ordering: .relaxed)
        pages.add(number, byteCount: Self.pageCapacity * HashBucket.byteCount)
        pageCount.store(number + 1, ordering: .releasing)
        return true
    }

    /// Whether a page is not needed for `count` buckets.
    ///
    /// Room for half a page of buckets stays at least, so that it takes many new ones until a page is added again.
    func hasSparePage(behind count: Int) -> Bool { capacity - count >= Self.pageCapacity * 3 / 2 }

    /// Frees the spare pages after the first `count` buckets; no thread may be reading those pages.
    func removePages(behind count: Int, budget: inout MemoryBudget) {
        while hasSparePage(behind: count) {
            let number = pageCount.load(ordering: .relaxed) - 1
            pageCount.store(number, ordering: .releasing)
            pages.remove(number)
            budget.giveBack(Self.pageByteCount)
        }
    }

    /// Frees all pages; no reader may be active.
    func removeAll() {
        pageCount.store(0, ordering: .releasing)
        pages.removeAll()
    }
}

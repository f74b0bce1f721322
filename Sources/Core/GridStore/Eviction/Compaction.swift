/// Chooses the mixed pages whose entries are moved into the gaps of other pages, so that scattered free memory becomes usable.
///
/// An attempt that leaves one page fewer has copied less than it gained. Any other may have gained nothing, for example when all gaps are
/// shorter than all entries. Such failures are rationed by the bytes that the shard frees, which bounds their cost per written byte.
struct Compaction {
    /// What an attempt changes in an arena.
    struct Totals {
        let freedByteCount: Int
        let mixedByteCount: Int

        init(of arena: borrowing EntryArena) {
            (freedByteCount, mixedByteCount) = (arena.freedByteCount, arena.mixedByteCount)
        }
    }

    /// Gaps are tolerated up to one in so many bytes of the mixed pages.
    private static var toleratedPart: Int { 32 }
    /// From how many mixed pages the emptiest is chosen, and how many page records are read at most to find them.
    private static var sample: (pageCount: Int, recordCount: Int) { (64, 4_096) }
    /// How many pages' worth of places have to be freed for each failure.
    private static var failurePageCount: Int { 4 }
    /// A page with one in so many bytes free is repacked; so that many attempts free a page, and each success pays for as many failures.
    private static var repackedPart: Int { 8 }

    private var handPageNumber = 0
    /// The arena's count of freed bytes from which the next attempt is allowed.
    private var dueByteCount = Int.min

    /// Whether a page should be evacuated before anything is evicted.
    func isDue(in arena: borrowing EntryArena) -> Bool {
        arena.gapByteCount > arena.mixedByteCount / Self.toleratedPart + arena.pageByteCount
            && arena.freedByteCount >= dueByteCount
    }

    /// Whether there are far more gaps than overwrites alone leave, so that memory should be freed even if it is not short.
    static func isDueInBackground(in arena: borrowing EntryArena) -> Bool {
        arena.gapByteCount > arena.mixedByteCount / 4 + 2 * arena.pageByteCount
    }

    /// The emptiest of the next few mixed pages, if one has gaps.
    mutating func nextPage(of arena: borrowing EntryArena) -> Int? {
        var emptiest: (number: Int?, gapByteCount: Int) = (nil, 0)
        var seenCount = 0
        for _ in 0..<min(Self.sample.recordCount, arena.pageCount) {
            handPageNumber = handPageNumber + 1 < arena.pageCount ? handPageNumber + 1 : 0
            let byteCount = arena.gapByteCount(ofPage: handPageNumber)
            if byteCount > emptiest.gapByteCount { emptiest = (handPageNumber, byteCount) }
            if byteCount > 0 { seenCount += 1 }
            if seenCount == Self.sample.pageCount { break }
        }
        return emptiest.number
    }

    /// Whether the entries that an evacuation has left in a page should be moved to a new one, where its gaps become one.
    static func isWorthRepacking(page number: Int, of arena: borrowing EntryArena) -> Bool {
        arena.gapByteCount(ofPage: number) >= arena.pageByteCount / repackedPart
    }

    mutating func noteAttempt(since before: Totals, in arena: borrowing EntryArena) {
        let cost = Self.failurePageCount * arena.pageByteCount
        // Credit is saved up for two successes at most, and moved entries earn none.
        dueByteCount = max(dueByteCount, before.freedByteCount - 2 * Self.repackedPart * cost)
        dueByteCount += arena.freedByteCount - before.freedByteCount
        dueByteCount += arena.mixedByteCount < before.mixedByteCount ? -Self.repackedPart * cost : cost
    }
}

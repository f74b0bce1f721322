/// What time ends on a page: when the first value expires, and which deletion is the first to be forgotten.
///
/// The two are kept apart because deletions are forgotten when they have become old enough or when the store is told that
/// nothing older can come, and nobody knows before which of them is first.
struct PageEnds: BitwiseCopyable {
    /// No value of the page expires before, in milliseconds of the wall clock.
    var expiry = UInt64.max
    /// No tombstone of the page has an earlier stamp, packed; the page has none when this is the greatest number.
    var deletion = UInt64.max

    @inline(__always)
    mutating func note(_ entry: Entry) {
        if entry.isTombstone {
            deletion = min(deletion, entry.timestamp)
        } else if entry.expires {
            expiry = min(expiry, entry.expiryMilliseconds)
        }
    }

    /// Whether the entry has ended when everything has that ends by these bounds.
    @inline(__always)
    func covers(_ entry: Entry) -> Bool {
        entry.isTombstone ? entry.timestamp <= deletion : entry.expires && entry.expiryMilliseconds <= expiry
    }

    /// Whether something has ended when everything has that ends by `bounds`.
    func isReached(by bounds: PageEnds) -> Bool {
        expiry <= bounds.expiry || deletion <= bounds.deletion
    }
}

/// Which pages a sweep has to look at.
extension EntryArena {
    /// Notes when an entry ends.
    @inline(__always)
    mutating func noteEnd(of entry: Entry, at reference: EntryReference) {
        guard entry.isTombstone || entry.expires else { return }
        pages[pageNumber(of: reference)].ends.note(entry)
    }

    /// Notes the ends of entries that stay on a page.
    mutating func note(_ ends: PageEnds, inPage number: Int) {
        pages[number].ends.expiry = min(pages[number].ends.expiry, ends.expiry)
        pages[number].ends.deletion = min(pages[number].ends.deletion, ends.deletion)
    }

    /// Forgets the ends of a page, whose entries are about to be looked at.
    mutating func forgetEnds(ofPage number: Int) { pages[number].ends = PageEnds() }

    /// Forgets that there are tombstones on a page, which are about to go.
    mutating func forgetDeletions(ofPage number: Int) { pages[number].ends.deletion = .max }

    /// The first page from `number` on on which something may have ended by `bounds`.
    func firstPage(from number: Int, endingBy bounds: PageEnds) -> Int? {
        (min(number, pages.count)..<pages.count).first { pages[$0].ends.isReached(by: bounds) }
    }
}

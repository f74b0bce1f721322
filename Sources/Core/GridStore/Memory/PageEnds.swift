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
            expiry = min(expiry, entry.endMilliseconds)
        }
    }

    mutating func note(_ other: PageEnds) {
        self = PageEnds(expiry: min(expiry, other.expiry), deletion: min(deletion, other.deletion))
    }

    /// Whether the entry has ended when everything has that ends by these bounds.
    @inline(__always)
    func covers(_ entry: Entry) -> Bool {
        entry.isTombstone ? entry.timestamp <= deletion : entry.expires && entry.endMilliseconds <= expiry
    }

    /// Whether something has ended when everything has that ends by `bounds`.
    func isReached(by bounds: PageEnds) -> Bool {
        expiry <= bounds.expiry || deletion <= bounds.deletion
    }
}

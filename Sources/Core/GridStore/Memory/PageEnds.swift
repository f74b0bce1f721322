/// The earliest expiry and the oldest tombstone on a page, which tell the sweep when to visit the page.
///
/// The two are separate because a tombstone is dropped either after its grace period or once the ``DeletionHorizon`` passes it, so
/// its removal time is not known in advance.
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

    /// Whether the entry's expiry, or its timestamp if it is a tombstone, is at or before these bounds.
    @inline(__always)
    func covers(_ entry: Entry) -> Bool {
        entry.isTombstone ? entry.timestamp <= deletion : entry.expires && entry.endMilliseconds <= expiry
    }

    /// Whether the page may hold an entry that `bounds` cover.
    func isReached(by bounds: PageEnds) -> Bool {
        expiry <= bounds.expiry || deletion <= bounds.deletion
    }
}

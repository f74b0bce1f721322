/// What the arena knows of one page: a run of equal places, places of any sizes, or one large entry.
struct PageRecord: BitwiseCopyable {
    enum Use: UInt8 {
        /// The record is free; `nextPage` names the next free one.
        case none
        /// Places of one size class.
        case places
        /// Places of any size classes; see ``MixedPage``.
        case mixed
        /// One entry, allocated at its own size.
        case largeEntry
        /// One ``GrowableEntry``, which is not part of the shard's budget.
        case growableEntry
        /// Places of one size class that were moved elsewhere; the page goes when the last reader has left it.
        case evacuated
    }

    /// The bounds before which a sweep can skip the page.
    var ends = PageEnds()
    /// The earliest stamp, packed, of a collection here that has many removal records; the greatest number for none.
    var removals = UInt64.max
    /// The size of a place; for a large entry, of the whole page; zero for a mixed page.
    var placeByteCount: UInt32 = 0
    var use = Use.none
    /// How many places the page has; for a mixed page, how many granules it has for places.
    var placeCount: UInt16 = 0
    /// How many places are taken, by entries or by retired entries that readers may still see.
    var occupiedCount: UInt16 = 0
    /// How many places have been handed out since the page was made; the rest was never touched.
    ///
    /// For a mixed page, how many granules its places take.
    var usedCount: UInt16 = 0
    /// The place freed last, plus one; zero when none is.
    ///
    /// Places are chained through their memory.
    var firstFree: UInt16 = 0
    /// A bit for each key space that may have values here, among those that the ``KeySpaceLedger`` tracks.
    var keySpaces: UInt16 = 0
    /// Neighbours among the pages of the class that have a free place, plus one; zero at the ends.
    var nextPage: UInt32 = 0
    var previousPage: UInt32 = 0

    /// The size class of the places, unless the page is mixed.
    var sizeClass: Int { Int(placeByteCount) / SizeClasses.granuleByteCount }

    /// Whether at least half of the page is free.
    var isSparse: Bool { Int(use == .mixed ? usedCount : occupiedCount) * 2 <= Int(placeCount) }
}

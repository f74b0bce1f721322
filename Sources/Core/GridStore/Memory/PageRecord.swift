/// What the arena knows of one page: a run of equal places, or one large entry.
struct PageRecord: BitwiseCopyable {
    enum Use: UInt8 {
        /// The record is free; `nextPage` names the next free one.
        case none
        /// Places of one size class.
        case places
        /// One entry, allocated at its own size.
        case largeEntry
        /// Places of one size class that were moved elsewhere; the page goes when the last reader has left it.
        case evacuated
    }

    /// The bounds before which a sweep can skip the page.
    var ends = PageEnds()
    /// The earliest stamp, packed, of a collection here that has many removal records; the greatest number for none.
    var removals = UInt64.max
    /// The size of a place; for a large entry, of the whole page.
    var placeByteCount: UInt32 = 0
    var use = Use.none
    var sizeClass: UInt8 = 0
    /// How many places the page has.
    var placeCount: UInt16 = 0
    /// How many places are taken, by entries or by retired entries that readers may still see.
    var occupiedCount: UInt16 = 0
    /// How many places have been handed out since the page was made; the rest was never touched.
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
}

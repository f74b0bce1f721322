/// The places of one page, as a view for a walk through all of them; valid until a place is freed.
enum PagePlaces {
    /// So many places of one size have ever been used.
    case uniform(first: Entry, EntryReference, byteCount: Int, count: Int)
    case mixed(MixedPage)

    /// The next entry that the index refers to, from `placeIndex` on, which is advanced behind it.
    @inline(__always)
    func nextEntry(from placeIndex: inout Int) -> (Entry, EntryReference)? {
        switch self {
        case .mixed(let page):
            return page.nextEntry(from: &placeIndex)
        case .uniform(let first, let origin, let byteCount, let count):
            while placeIndex < count {
                let offset = placeIndex &* byteCount
                placeIndex += 1
                let entry = first.advanced(by: offset)
                guard entry.marks.contains(.held) else { continue }
                let granule = UInt32(truncatingIfNeeded: offset / SizeClasses.granuleByteCount)
                return (entry, EntryReference(rawValue: origin.rawValue | granule))
            }
            return nil
        }
    }

    /// Prefetches the start of each place, so that a walk does not wait for one cache miss after another.
    func prefetch() {
        switch self {
        case .mixed(let page):
            page.prefetch()
        case .uniform(let first, _, let byteCount, let count):
            for placeIndex in 0..<count { first.advanced(by: placeIndex &* byteCount).prefetch() }
        }
    }
}

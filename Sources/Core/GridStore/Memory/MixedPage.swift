/// A page whose places have different sizes, as a view.
///
///     | bitmap | entry | entry | gap | entry | gap |
///
/// The bitmap has a bit for each granule of the page, which is set where a *stretch* begins: a place, or the free memory between two
/// places. So it gives the size and the neighbours of each, and an entry needs no header for that. Free neighbours are coalesced. A free
/// stretch is a ``Gap``, unless it is a single granule, which is too short for a header and for an entry.
///
/// Only the holder of the shard's lock uses the bitmap and the gaps.
@safe struct MixedPage {
    // Memory safety: the address of a page of `endGranule` granules, which stays while the view is used.
    private let address: UInt
    /// The reference to granule 0.
    private let origin: UInt32
    /// The first granule behind the bitmap.
    private let firstGranule: Int
    private let endGranule: Int

    @inline(__always)
    init(number: Int, in directory: ShardDirectory) {
        address = UInt(bitPattern: unsafe directory.entryPages[number])
        origin = UInt32(number) << directory.granuleBitCount
        endGranule = 1 << directory.granuleBitCount
        firstGranule = endGranule - Self.capacityInGranules(in: directory)
    }

    /// How many granules are left beside the bitmap, of which each granule describes 128.
    @inline(__always)
    static func capacityInGranules(in directory: ShardDirectory) -> Int {
        127 << (directory.granuleBitCount - 7)
    }

    /// Makes a new page one gap.
    func format(_ gaps: inout MemoryShelf<Gap>) {
        for index in 0..<firstGranule * 2 { self[word: index] = 0 }
        addFreeStretch(firstGranule..<endGranule, &gaps)
    }

    /// Makes the first `granuleCount` granules of one of its gaps a place.
    func take(_ granuleCount: Int, of gap: Gap, _ gaps: inout MemoryShelf<Gap>) {
        let start = granule(of: gap.reference)
        let end = start + gap.byteCount / SizeClasses.granuleByteCount
        gaps.remove(gap)
        poison(start..<start + granuleCount).lift()
        entry(at: start).marks = []
        if start + granuleCount < end { addFreeStretch(start + granuleCount..<end, &gaps) }
    }

    /// Frees a place; returns how many granules it had.
    func free(_ reference: EntryReference, _ gaps: inout MemoryShelf<Gap>) -> Int {
        let place = stretch(at: granule(of: reference))
        precondition(!isFree(place), "the place \(reference.rawValue) is freed twice")
        var (start, end) = (place.lowerBound, place.upperBound)
        if end < endGranule, case let following = stretch(at: end), isFree(following) {
            removeFreeStretch(following, &gaps)
            end = following.upperBound
        }
        if start > firstGranule, case let preceding = lastStart(before: start)..<start, isFree(preceding) {
            removeFreeStretch(preceding, &gaps)
            self[word: start >> 6] &= ~bit(start)
            start = preceding.lowerBound
        }
        poison(place.lowerBound..<min(place.upperBound + 2, end)).apply()
        addFreeStretch(start..<end, &gaps)
        return place.count
    }

    func granuleCount(ofPlace reference: EntryReference) -> Int { stretch(at: granule(of: reference)).count }

    /// Whether a place begins at `reference`.
    func hasPlace(_ reference: EntryReference) -> Bool {
        let start = granule(of: reference)
        return start < endGranule && self[word: start >> 6] & bit(start) != 0 && !isFree(stretch(at: start))
    }

    /// The next entry that the index refers to, from `granule` on, which is advanced behind it.
    func nextEntry(from granule: inout Int) -> (Entry, EntryReference)? {
        granule = firstStart(from: granule)
        while granule < endGranule {
            let candidate = stretch(at: granule)
            granule = candidate.upperBound
            guard candidate.count > 1, entry(at: candidate.lowerBound).marks.contains(.held) else { continue }
            return (entry(at: candidate.lowerBound), reference(to: candidate.lowerBound))
        }
        return nil
    }

    /// Prefetches the start of each stretch, so that a walk does not wait for one cache miss after another.
    func prefetch() { forEachStretch { entry(at: $0.lowerBound).prefetch() } }

    func forEachGap(_ body: (Gap) -> Void) {
        forEachStretch { if $0.count > 1, isFree($0) { body(Gap(at: address(of: $0.lowerBound))) } }
    }

    /// Checks the stretches; returns how many granules the places take.
    func checkedGranuleCount() -> Int {
        var (takenCount, followsFree) = (0, false)
        precondition(firstStart(from: 0) == firstGranule, "no stretch begins behind the bitmap")
        forEachStretch { stretch in
            precondition(!followsFree || !isFree(stretch), "two free stretches lie side by side")
            followsFree = isFree(stretch)
            takenCount += followsFree ? 0 : stretch.count
        }
        forEachGap { gap in
            precondition(gap.address == address(of: granule(of: gap.reference)), "a gap lies elsewhere")
            precondition(gap.byteCount == granuleCount(ofPlace: gap.reference) * SizeClasses.granuleByteCount)
        }
        return takenCount
    }

    // MARK: Stretches

    @inline(__always)
    private func forEachStretch(_ body: (Range<Int>) -> Void) {
        var start = firstGranule
        while start < endGranule {
            let next = stretch(at: start)
            body(next)
            start = next.upperBound
        }
    }

    private func stretch(at start: Int) -> Range<Int> { start..<firstStart(from: start + 1) }

    private func isFree(_ stretch: Range<Int>) -> Bool {
        stretch.count == 1 || entry(at: stretch.lowerBound).marks == .gap
    }

    private func addFreeStretch(_ stretch: Range<Int>, _ gaps: inout MemoryShelf<Gap>) {
        let start = stretch.lowerBound
        self[word: start >> 6] |= bit(start)
        guard stretch.count > 1 else { return }
        let byteCount = stretch.count * SizeClasses.granuleByteCount
        gaps.insert(Gap(at: address(of: start), reference: reference(to: start), byteCount: byteCount))
    }

    private func removeFreeStretch(_ stretch: Range<Int>, _ gaps: inout MemoryShelf<Gap>) {
        self[word: stretch.lowerBound >> 6] &= ~bit(stretch.lowerBound)
        if stretch.count > 1 { gaps.remove(Gap(at: address(of: stretch.lowerBound))) }
    }

    // MARK: The bitmap

    /// Where the first stretch from `granule` on begins, or the end of the page.
    private func firstStart(from granule: Int) -> Int {
        guard granule < endGranule else { return endGranule }
        var index = granule >> 6
        var word = self[word: index] & ~(bit(granule) &- 1)
        while word == 0 {
            index += 1
            guard index << 6 < endGranule else { return endGranule }
            word = self[word: index]
        }
        return index << 6 + word.trailingZeroBitCount
    }

    /// - Precondition: `granule` is behind the first one.
    private func lastStart(before granule: Int) -> Int {
        var index = granule >> 6
        var word = self[word: index] & (bit(granule) &- 1)
        while word == 0 {
            index -= 1
            word = self[word: index]
        }
        return index << 6 + 63 - word.leadingZeroBitCount
    }

    private func bit(_ granule: Int) -> UInt64 { 1 &<< UInt64(truncatingIfNeeded: granule) }

    private subscript(word index: Int) -> UInt64 {
        get { unsafe base.load(fromByteOffset: index &* 8, as: UInt64.self) }
        nonmutating set { unsafe base.storeBytes(of: newValue, toByteOffset: index &* 8, as: UInt64.self) }
    }

    // MARK: Addresses

    private var base: UnsafeMutableRawPointer {
        unsafe UnsafeMutableRawPointer(bitPattern: address).unsafelyUnwrapped
    }

    private func address(of granule: Int) -> UInt {
        address &+ UInt(bitPattern: granule &* SizeClasses.granuleByteCount)
    }

    private func entry(at granule: Int) -> Entry {
        unsafe Entry(at: base + granule &* SizeClasses.granuleByteCount)
    }

    private func granule(of reference: EntryReference) -> Int { Int(reference.rawValue - origin) }

    private func reference(to granule: Int) -> EntryReference {
        EntryReference(rawValue: origin | UInt32(truncatingIfNeeded: granule))
    }

    @inline(__always)
    private func poison(_ granules: Range<Int>) -> Poison {
        let size = SizeClasses.granuleByteCount
        return unsafe Poison(granules.lowerBound * size..<granules.upperBound * size, from: base)
    }
}

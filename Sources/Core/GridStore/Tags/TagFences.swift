private import GridCollections
private import GridDeterminism
package import GridVersioning
private import Synchronization

/// For each tag the stamp of its latest invalidation, in at most 4 MiB; readers take no lock.
///
/// A tag belongs to one bucket, which remembers its seven latest fences and a floor: the stamp of the latest one that it has
/// forgotten. The floor counts for every tag of the bucket, so forgetting causes misses and never a stale value. A bucket
/// depends only on the set of fences that it has seen, not on their order; so members that exchange fences converge.
///
/// Namespaces have a segment of their own, which the invalidations of tags do not crowd.
@safe package final class TagFences: Sendable {
    // Memory safety: an address is zero, or that of `bucketCount` buckets of sixteen initialised words, which last as long as
    // this object. A bucket has its floor in word 0, tags in words 1 to 7, and the stamp of each tag eight words further on.

    /// One fence in the form that members exchange.
    package struct Fence: Hashable, Sendable {
        /// A ``TagID``; for a floor, any number that leads to its bucket.
        package let tag: UInt64
        package let stamp: HybridTimestamp
        package let isFloor: Bool

        package init(tag: UInt64, stamp: HybridTimestamp, isFloor: Bool = false) {
            self.tag = tag
            self.stamp = stamp
            self.isFloor = isFloor
        }
    }

    private typealias Words = UnsafeMutablePointer<Atomic<UInt64>>

    package static var segmentCount: Int { 256 }
    package static var fencesPerSegment: Int { bucketCount * 8 }
    private static var bucketCount: Int { 128 }
    private static var segmentByteCount: Int { bucketCount * 128 }

    private let addresses = InlineArray<256, Atomic<UInt>> { _ in Atomic(0) }
    private let latest = Atomic<UInt64>(0)
    private let changeCount = Atomic<UInt64>(0)
    /// The latest basis seen with each tag; tags are hashed to these cells, and may share one.
    private let bases = InlineArray<512, Atomic<UInt64>> { _ in Atomic(0) }
    /// The latest basis of a load whose tags are not known before its end.
    private let openBasis = Atomic<UInt64>(0)
    /// The digest of each segment, or empty before the first fence; its lock also serialises all changes to buckets.
    private let sums = Locked<[UInt64]>([])

    package init() {}

    deinit {
        for index in addresses.indices { unsafe words(ofSegment: index)?.deallocate() }
    }

    /// Changes whenever a fence rises; zero before the first one.
    package var revision: UInt64 { changeCount.load(ordering: .acquiring) }

    /// How much memory the fences take.
    package var byteCount: Int {
        guard revision != 0 else { return 0 }
        return addresses.indices.count { addresses[$0].load(ordering: .relaxed) != 0 } * Self.segmentByteCount
    }

    /// A digest of each segment, which is zero for an empty one.
    package var digests: [UInt64] {
        sums.withLock { $0.isEmpty ? Array(repeating: 0, count: Self.segmentCount) : $0 }
    }

    // MARK: Reading

    /// Whether an entry with this label is invalidated.
    package func covers(_ label: EntryLabel) -> Bool {
        label.basis != .zero && label.tags.contains { stamp(of: $0.rawValue) >= label.basis.packed }
    }

    /// Whether an entry with this stored label is invalidated.
    @inline(__always)
    func covers(_ label: StoredLabel) -> Bool {
        let basis = label.basis
        guard basis <= latest.load(ordering: .acquiring) else { return false }
        for index in 0..<label.tagCount where stamp(of: label.tag(index)) >= basis {
            return true
        }
        return false
    }

    /// All fences of a segment.
    package func fences(ofSegment segment: Int) -> [Fence] {
        sums.withLock { _ in
            guard let words = unsafe words(ofSegment: segment) else { return [] }
            return (0..<Self.bucketCount).flatMap { unsafe Self.fences(in: words + 16 * $0, segment, $0) }
        }
    }

    // MARK: Bases

    /// Notes that a value with these tags is current as of `basis`.
    package func note(basis: HybridTimestamp, of tags: [TagID]) {
        for tag in tags { note(basis: basis.packed, of: tag.rawValue) }
    }

    /// Notes the basis of a stored label for each of its tags.
    func note(_ label: StoredLabel) {
        for index in 0..<label.tagCount { note(basis: label.basis, of: label.tag(index)) }
    }

    /// Notes that a value which may get any tag is current as of `basis`.
    package func noteForAllTags(basis: HybridTimestamp) {
        openBasis.max(basis.packed, ordering: .sequentiallyConsistent)
    }

    /// An upper bound on the basis of every value with one of these tags that was stored or loaded on this node.
    package func latestBasis(of tags: [TagID]) -> HybridTimestamp {
        let stamps = tags.map { bases[Int($0.rawValue >> 55)].load(ordering: .sequentiallyConsistent) }
        return HybridTimestamp(packed: stamps.reduce(openBasis.load(ordering: .sequentiallyConsistent), max))
    }

    private func note(basis: UInt64, of tag: UInt64) {
        bases[Int(tag >> 55)].max(basis, ordering: .sequentiallyConsistent)
    }

    // MARK: Raising

    /// Blocks changes to the fences until `body` returns; `body` may only call `covers` and note bases.
    package func freeze(during body: () -> Void) { sums.withLock { _ in body() } }

    /// Joins a fence with those that are known; returns whether that has changed anything.
    @discardableResult
    package func raise(_ fence: Fence) -> Bool {
        guard fence.stamp != .zero, fence.tag != 0 else { return false }
        let (segment, number) = Self.place(of: fence.tag)
        return sums.withLock { sums in
            if sums.isEmpty { sums = Array(repeating: 0, count: Self.segmentCount) }
            let bucket = unsafe (words(ofSegment: segment) ?? allocate(segment)) + 16 * number
            let before = unsafe Self.digest(of: bucket, segment, number)
            latest.max(fence.stamp.packed, ordering: .releasing)
            if fence.isFloor {
                unsafe Self.raiseFloor(of: bucket, to: fence.stamp.packed)
            } else {
                unsafe Self.raise(fence.tag, to: fence.stamp.packed, in: bucket)
            }
            let after = unsafe Self.digest(of: bucket, segment, number)
            guard after != before else { return false }
            sums[segment] &+= after &- before
            changeCount.add(1, ordering: .releasing)
            return true
        }
    }

    private static func raise(_ tag: UInt64, to stamp: UInt64, in bucket: Words) {
        guard unsafe stamp > bucket[0].load(ordering: .relaxed) else { return }
        if let way = unsafe way(of: tag, in: bucket) {
            unsafe bucket[way + 8].max(stamp, ordering: .releasing)
            return
        }
        if unsafe way(of: 0, in: bucket) == nil {
            let oldest = (9...15).reduce(stamp) { unsafe min($0, bucket[$1].load(ordering: .relaxed)) }
            unsafe raiseFloor(of: bucket, to: oldest)
            guard oldest < stamp else { return }
        }
        guard let way = unsafe way(of: 0, in: bucket) else { preconditionFailure("no fence has made room") }
        unsafe bucket[way + 8].store(stamp, ordering: .releasing)
        unsafe bucket[way].store(tag, ordering: .releasing)
    }

    /// The floor rises first, so a reader that no longer finds its tag finds the floor.
    private static func raiseFloor(of bucket: Words, to stamp: UInt64) {
        unsafe bucket[0].max(stamp, ordering: .releasing)
        for way in 1...7 where unsafe bucket[way + 8].load(ordering: .relaxed) <= stamp {
            unsafe bucket[way].store(0, ordering: .releasing)
        }
    }

    // MARK: Buckets

    @inline(__always)
    private func stamp(of tag: UInt64) -> UInt64 {
        let (segment, number) = Self.place(of: tag)
        guard let words = unsafe words(ofSegment: segment) else { return 0 }
        let bucket = unsafe words + 16 &* number
        if let way = unsafe Self.way(of: tag, in: bucket) {
            let stamp = unsafe bucket[way + 8].load(ordering: .acquiring)
            // Checks the tag again, because a writer may have reused the cell for another tag meanwhile.
            if unsafe bucket[way].load(ordering: .acquiring) == tag { return stamp }
        }
        return unsafe bucket[0].load(ordering: .acquiring)
    }

    @inline(__always)
    private static func place(of tag: UInt64) -> (segment: Int, bucket: Int) {
        (tag & 1 == 1 ? 0 : 1 &+ Int((tag >> 8) % 255), Int(tag >> 1 & 127))
    }

    @inline(__always)
    private static func way(of tag: UInt64, in bucket: Words) -> Int? {
        for way in 1...7 where unsafe bucket[way].load(ordering: .acquiring) == tag { return way }
        return nil
    }

    private static func fences(in bucket: Words, _ segment: Int, _ number: Int) -> [Fence] {
        // A floor travels as a nonzero number that `place(of:)` maps back to this bucket; the added 255 vanishes in its modulo.
        let name = UInt64(segment == 0 ? 1 : (segment + 254) << 8) | UInt64(number) << 1
        return (0...7).compactMap { way in
            let word = unsafe bucket[way].load(ordering: .relaxed)
            guard word != 0 else { return nil }
            guard way > 0 else {
                return Fence(tag: name, stamp: HybridTimestamp(packed: word), isFloor: true)
            }
            return unsafe Fence(
                tag: word, stamp: HybridTimestamp(packed: bucket[way + 8].load(ordering: .relaxed)))
        }
    }

    private static func digest(of bucket: Words, _ segment: Int, _ number: Int) -> UInt64 {
        unsafe fences(in: bucket, segment, number).reduce(0) {
            $0 &+ StableHash.mix($1.tag ^ StableHash.mix($1.stamp.packed))
        }
    }

    @inline(__always)
    private func words(ofSegment segment: Int) -> Words? {
        unsafe Words(bitPattern: addresses[segment].load(ordering: .acquiring))
    }

    private func allocate(_ segment: Int) -> Words {
        let words = Words.allocate(capacity: Self.bucketCount * 16)
        for index in 0..<Self.bucketCount * 16 { unsafe (words + index).initialize(to: Atomic(0)) }
        addresses[segment].store(UInt(bitPattern: words), ordering: .releasing)
        return unsafe words
    }
}

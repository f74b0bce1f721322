import GridDeterminism
import Synchronization

/// Where the buckets and entries of a shard lie, as a view: all that is needed to read without its lock.
///
/// Only whoever holds the lock changes anything. Entries do not change once the index refers to them: a new value is a new
/// entry, to which the bucket's reference is switched in one step. So whatever a reader finds was the entry of its key at
/// some moment since it began, whole, and stays in place until it leaves (see ``ReaderRegistry``).
///
/// It is a view because counting references to an object would cost more than a look-up.
@safe struct ShardDirectory: Sendable {
    /// Where a reference was found; valid until the index changes.
    struct Location {
        let homeNumber: Int
        let bucket: HashBucket
        let lane: Int
        let reference: EntryReference
        let entry: Entry
    }

    /// What a reader learns of a key that it did not find at once.
    enum SecondLook {
        /// Its entry, or that there is none.
        case settled(Entry?)
        /// Its entry is huge and being replaced, a ``JointUpdate`` is under way, or a writer has been faster many times; whoever
        /// holds the lock knows.
        case unsettled
    }

    /// No chain of buckets is that long.
    ///
    /// The bound is for readers, whose chain may change while they follow it.
    private static let maximumChainLength = 1 << 20
    /// How often a reader looks for a key while references move.
    private static let maximumLookCount = 64

    // Memory safety: the address of parts that the store keeps in place until nobody uses it any more.
    private let address: UInt

    init(_ parts: UnsafePointer<DirectoryParts>) {
        address = UInt(bitPattern: parts)
    }

    private var parts: UnsafePointer<DirectoryParts> {
        @inline(__always) get { unsafe UnsafePointer(bitPattern: address).unsafelyUnwrapped }
    }

    /// The buckets in which searches begin.
    var homes: BucketPages {
        @inline(__always) _read { yield unsafe parts.pointee.homes }
    }

    /// The buckets that continue others.
    var overflows: BucketPages {
        @inline(__always) _read { yield unsafe parts.pointee.overflows }
    }

    var entryPages: PageDirectory {
        @inline(__always) _read { yield unsafe parts.pointee.entryPages }
    }

    /// How many granules a page has, as a binary logarithm.
    var granuleBitCount: UInt32 {
        @inline(__always) get { unsafe parts.pointee.granuleBitCount }
    }

    /// The packed stamp up to which entries may be flushed and still in the index; a reader asks before it looks for one.
    var unsweptFence: UInt64 {
        @inline(__always) get { unsafe parts.pointee.unsweptFence.load(ordering: .acquiring) }
        nonmutating set { unsafe parts.pointee.unsweptFence.store(newValue, ordering: .releasing) }
    }

    /// Whether an entry was ever evicted, or refused for lack of room.
    var hasEvicted: Bool { unsafe parts.pointee.hasEvicted.load(ordering: .relaxed) }

    func noteEviction() {
        if !hasEvicted { unsafe parts.pointee.hasEvicted.store(true, ordering: .relaxed) }
    }

    /// How many home buckets are in use.
    var homeCount: Int {
        @inline(__always) get { Int(unsafe parts.pointee.homeRange.load(ordering: .acquiring) & 0xFFFF_FFFF) }
    }

    func setHomeCount(_ count: Int) {
        let range = count == 0 ? 0 : Self.mask(among: count) << 32 | UInt64(UInt32(count))
        unsafe parts.pointee.homeRange.store(range, ordering: .releasing)
    }

    @inline(__always)
    func entry(at reference: EntryReference) -> Entry {
        let number = reference.rawValue &>> granuleBitCount
        let granule = unsafe reference.rawValue & parts.pointee.granuleMask
        // References name places of pages in use; a page is released only when nobody can see an entry in it.
        return unsafe Entry(
            at: entryPages[Int(number)].unsafelyUnwrapped + Int(granule) &* SizeClasses.granuleByteCount)
    }

    /// The entry that a key most likely has, by its tag alone.
    @inline(__always)
    func likelyEntry(of fingerprint: KeyFingerprint, in bucket: HashBucket) -> Entry? {
        var lanes = bucket.lanes(matching: fingerprint.tag)
        guard let lane = lanes.next() else { return nil }
        return entry(at: bucket.reference(at: lane))
    }

    /// Looks for a key everywhere, for a registered reader who does not hold the lock.
    ///
    /// A reference that moves is in its new lane before it leaves the old one, and the move is counted in between. So it can be
    /// overlooked only if the count changes meanwhile, and a writer that stands still keeps nobody waiting.
    @inline(__always)
    func lookAgain(for key: Span<UInt8>, _ fingerprint: KeyFingerprint) -> SecondLook {
        for _ in 0..<Self.maximumLookCount {
            let before = sequence
            let entry = find(key, fingerprint)?.entry
            let isHidden = unsafe parts.pointee.hiddenHash.load(ordering: .acquiring) == fingerprint.hash | 1
            if isHidden && entry == nil || before & 1 == 1 { break }
            if isSteady(since: before) { return .settled(entry) }
        }
        return .unsettled
    }

    /// What a reader notes before it looks for a key.
    var sequence: UInt64 {
        @inline(__always) get { unsafe parts.pointee.sequence.load(ordering: .acquiring) }
    }

    /// Whether no reference has moved since the ``sequence`` was `before`, and no ``JointUpdate`` has been under way.
    @inline(__always)
    func isSteady(since before: UInt64) -> Bool { sequence == before & ~1 }

    /// Where the entry of `key` is.
    @inline(__always)
    func find(_ key: Span<UInt8>, _ fingerprint: KeyFingerprint) -> Location? {
        find(fingerprint) { _, entry in entry.hasKey(key) }
    }

    /// The first reference under `fingerprint` that satisfies `isMatch`.
    @inline(__always)
    func find(_ fingerprint: KeyFingerprint, where isMatch: (EntryReference, Entry) -> Bool) -> Location? {
        guard let homeNumber = homeNumber(of: fingerprint) else { return nil }
        var bucket = homes.bucket(homeNumber)
        for _ in 0..<Self.maximumChainLength {
            var lanes = bucket.lanes(matching: fingerprint.tag)
            while let lane = lanes.next() {
                let reference = bucket.reference(at: lane)
                let entry = entry(at: reference)
                guard isMatch(reference, entry) else { continue }
                return Location(
                    homeNumber: homeNumber, bucket: bucket, lane: lane, reference: reference, entry: entry)
            }
            guard let next = overflow(of: bucket) else { return nil }
            bucket = next
        }
        return nil
    }

    /// The bucket where the search for a key begins.
    @inline(__always)
    func firstBucket(of fingerprint: KeyFingerprint) -> HashBucket? {
        guard let number = homeNumber(of: fingerprint) else { return nil }
        return homes.bucket(number)
    }

    @inline(__always)
    private func homeNumber(of fingerprint: KeyFingerprint) -> Int? {
        let range = unsafe parts.pointee.homeRange.load(ordering: .acquiring)
        guard range != 0 else { return nil }
        return Self.homeNumber(of: fingerprint.hash, among: range & 0xFFFF_FFFF, mask: range >> 32)
    }

    /// The next bucket of a chain.
    @inline(__always)
    func overflow(of bucket: HashBucket) -> HashBucket? {
        bucket.overflowNumber.map { number in overflows.bucket(number) }
    }

    /// The number of the home bucket of a hash.
    @inline(__always)
    static func homeNumber(of hash: UInt64, among homeCount: Int) -> Int {
        homeNumber(of: hash, among: UInt64(homeCount), mask: mask(among: homeCount))
    }

    @inline(__always)
    private static func homeNumber(of hash: UInt64, among homeCount: UInt64, mask: UInt64) -> Int {
        // One bit less counts for a bucket that is not split yet; without a branch, because no processor can guess it.
        Int(truncatingIfNeeded: hash & mask &>> (hash & mask < homeCount ? 0 : 1))
    }

    private static func mask(among homeCount: Int) -> UInt64 {
        UInt64.max &>> UInt64(truncatingIfNeeded: (homeCount &- 1 | 1).leadingZeroBitCount)
    }

    /// Tells readers that references are in new lanes, and about to leave the old ones.
    func countMove() { unsafe parts.pointee.sequence.store(sequence + 2, ordering: .releasing) }

    /// Lets all readers ask under the lock, until ``endJointUpdate()``.
    func beginJointUpdate() { unsafe parts.pointee.sequence.store(sequence | 1, ordering: .releasing) }

    func endJointUpdate() { unsafe parts.pointee.sequence.store((sequence + 1) & ~1, ordering: .releasing) }

    /// Lets readers who miss this key ask under the lock, until ``endHiding()``.
    func beginHiding(_ fingerprint: KeyFingerprint) {
        unsafe parts.pointee.hiddenHash.store(fingerprint.hash | 1, ordering: .releasing)
    }

    func endHiding() {
        countMove()
        unsafe parts.pointee.hiddenHash.store(0, ordering: .releasing)
    }
}

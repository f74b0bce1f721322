import GridDeterminism
import Synchronization

/// Where the buckets and entries of a shard lie, as a view: all that is needed to read without its lock.
///
/// Only the holder of the lock changes anything. Entries do not change once the index refers to them: a new value is a new entry, to
/// which the bucket's reference is switched atomically. So a reader finds a complete entry that was current at some moment during the
/// read, and the entry stays in place until the reader leaves (see ``ReaderRegistry``).
///
/// It is a view because counting references to an object would cost more than a look-up.
@safe struct ShardDirectory: Sendable {
    /// Where a reference was found; valid until the index changes.
    struct Location {
        let home: HashBucket
        let bucket: HashBucket
        let lane: Int
        let reference: EntryReference
        let entry: Entry
    }

    /// The result of a reader's full look-up, after its fast path has missed.
    enum SecondLook {
        /// The key's entry, or `nil` if it has none.
        case settled(Entry?)
        /// The reader must retry under the lock: the entry is being replaced, a ``JointUpdate`` is under way, or references kept
        /// moving.
        case unsettled
    }

    /// No chain of buckets is that long.
    ///
    /// The bound is for readers, whose chain may change while they follow it.
    private static let maximumChainLength = 1 << 20
    /// How often a reader looks for a key while references move.
    private static let maximumLookCount = 64

    // Memory safety: the address of parts that the store keeps in place for its whole lifetime.
    private let address: UInt

    init(_ parts: UnsafePointer<DirectoryParts>) {
        address = UInt(bitPattern: parts)
    }

    private var parts: UnsafePointer<DirectoryParts> {
        @inline(__always) get { unsafe UnsafePointer(bitPattern: address).unsafelyUnwrapped }
    }

    /// The table that has the entries of a slot of this shard.
    @inline(__always)
    func table(ofSlot index: UInt16) -> IndexTable {
        // Safe because the mask keeps the index below the number of tables.
        unsafe IndexTable(
            UnsafePointer<TableParts>(bitPattern: parts.pointee.tablesAddress).unsafelyUnwrapped
                + Int(bitPattern: UInt(index) & parts.pointee.tableMask))
    }

    /// The overflow buckets, which extend full buckets.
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

    /// The packed timestamp up to which flushed entries may still be in the index; a reader loads it before its look-up.
    var unsweptFence: UInt64 {
        @inline(__always) get { unsafe parts.pointee.unsweptFence.load(ordering: .acquiring) }
        nonmutating set { unsafe parts.pointee.unsweptFence.store(newValue, ordering: .releasing) }
    }

    /// Whether an entry was ever evicted, or refused for lack of room.
    var hasEvicted: Bool { evictedStamp != 0 }

    /// The greatest packed timestamp of an entry that was evicted or refused.
    var evictedStamp: UInt64 { unsafe parts.pointee.evictedStamp.load(ordering: .relaxed) }

    func noteEviction(of stamp: UInt64) {
        unsafe parts.pointee.evictedStamp.store(max(evictedStamp, stamp, 1), ordering: .relaxed)
    }

    var hotThreshold: HotThreshold {
        @inline(__always) _read { yield unsafe parts.pointee.hotThreshold }
    }

    var evictions: EvictionSample {
        @inline(__always) _read { yield unsafe parts.pointee.evictions }
    }

    var scanEffort: ScanEffort {
        unsafe ScanEffort(
            bucketCount: parts.pointee.scannedBucketCount.load(ordering: .relaxed),
            entryCount: parts.pointee.scannedEntryCount.load(ordering: .relaxed))
    }

    func count(_ effort: ScanEffort) {
        unsafe parts.pointee.scannedBucketCount.wrappingAdd(effort.bucketCount, ordering: .relaxed)
        unsafe parts.pointee.scannedEntryCount.wrappingAdd(effort.entryCount, ordering: .relaxed)
    }

    @inline(__always)
    func entry(at reference: EntryReference) -> Entry {
        let number = reference.rawValue &>> granuleBitCount
        let granule = unsafe reference.rawValue & parts.pointee.granuleMask
        // Safe because references name places in pages in use, and a page is released only when no reader can see its entries.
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
    /// A moving reference is written to its new lane before it leaves the old one, and ``sequence`` is advanced in between. So a
    /// reader can miss it only if the sequence changes meanwhile, and a descheduled writer does not block readers.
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

    /// The counter that a reader loads before a look-up, to detect concurrent moves with ``isSteady(since:)``.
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
        guard let home = firstBucket(of: fingerprint) else { return nil }
        var bucket = home
        for _ in 0..<Self.maximumChainLength {
            var lanes = bucket.lanes(matching: fingerprint.tag)
            while let lane = lanes.next() {
                let reference = bucket.reference(at: lane)
                let entry = entry(at: reference)
                guard isMatch(reference, entry) else { continue }
                return Location(home: home, bucket: bucket, lane: lane, reference: reference, entry: entry)
            }
            guard let next = overflow(of: bucket) else { return nil }
            bucket = next
        }
        return nil
    }

    /// The bucket where the search for a key begins.
    @inline(__always)
    func firstBucket(of fingerprint: KeyFingerprint) -> HashBucket? {
        table(ofSlot: fingerprint.slotIndex).home(of: fingerprint.hash)
    }

    /// The next bucket of a chain.
    @inline(__always)
    func overflow(of bucket: HashBucket) -> HashBucket? {
        bucket.overflowNumber.map { number in overflows.bucket(number) }
    }

    /// Tells readers that references are in new lanes, and about to leave the old ones.
    func countMove() { unsafe parts.pointee.sequence.store(sequence + 2, ordering: .releasing) }

    /// Makes all readers take the lock, until ``endJointUpdate()``.
    func beginJointUpdate() { unsafe parts.pointee.sequence.store(sequence | 1, ordering: .releasing) }

    func endJointUpdate() { unsafe parts.pointee.sequence.store((sequence + 1) & ~1, ordering: .releasing) }

    /// Makes readers that miss this key retry under the lock, until ``endHiding()``.
    func beginHiding(_ fingerprint: KeyFingerprint) {
        unsafe parts.pointee.hiddenHash.store(fingerprint.hash | 1, ordering: .releasing)
    }

    func endHiding() {
        countMove()
        unsafe parts.pointee.hiddenHash.store(0, ordering: .releasing)
    }
}

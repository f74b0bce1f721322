private import CGridMemory
internal import GridDeterminism
internal import GridIdentity
internal import GridVersioning
import Synchronization

/// One entry in the memory of an arena, as a view: copying it copies the view.
///
///     offset  bytes
///          0      8   hybrid timestamp
///          8      8   expiry in milliseconds (upper 48 bits, all ones: never), key length (lower 16)
///         16      4   origin
///         20      4   stored value length
///         24      1   flags: growable, tombstone, compressed, labelled, void (label but no value); the collection kind in the upper three bits
///         25      1   marks, which change during concurrent reads
///         26      2   slot
///         28      k   key
///       28+k      4   uncompressed length, only when compressed or labelled
///                 v   value as stored, behind its label if it has one
///
/// While the index refers to the entry, only its marks change. A collection is the exception: it changes in place, so only its key
/// and flags may be read without the lock. A free place of a uniform page (see ``EntryArena``) stores the number of the next free place in its first
/// two bytes. Integers are in machine order, which is little-endian.
@safe struct Entry {
    static let headerByteCount = 28
    /// From this size on it costs less to wait for readers and change an entry in place than to copy it.
    static let largeByteCount = 64 << 10

    /// The status bits of an entry, most of which serve eviction.
    struct Marks: OptionSet {
        let rawValue: UInt8

        /// The index refers to the entry.
        static let held = Marks(rawValue: 1)
        /// The reference bit: the entry was used since the CLOCK hand last passed it.
        static let used = Marks(rawValue: 2)
        /// The entry is on probation, see ``Probation``.
        static let newcomer = Marks(rawValue: 4)
        /// The entry was written on a condition, as locks are; see ``Reprieves``.
        static let claimed = Marks(rawValue: 8)
        /// Two bits that count how often eviction has skipped the entry since its last use, or else its reads (``HotThreshold``).
        static let reprieves = Marks(rawValue: 48)
        /// The entry is on probation, but the full probation queue has dropped it.
        static let unqueued = Marks(rawValue: 64)
        /// Every owner knows that the entry is read often (``HotEntries``); it is only ever set together with `used`.
        static let hot = Marks(rawValue: 128)
        /// All marks of a ``Gap``; an entry has this bit only together with others.
        static let gap = Marks(rawValue: 64)
    }

    /// The count of reprieves with which a hot entry goes on once the CLOCK hand has passed it.
    static var coolingCount: UInt8 { 2 }

    private static let growableFlag: UInt8 = 1
    private static let tombstoneFlag: UInt8 = 2
    private static let compressedFlag: UInt8 = 4
    /// Always set together with `compressedFlag`, whether or not the value after the label is compressed.
    private static let labelledFlag: UInt8 = 8
    private static let voidFlag: UInt8 = 16
    private static let kindShift: UInt8 = 5
    private static let markOffset = 25
    private static let never: UInt64 = (1 << 48) - 1

    // Memory safety: `base` points to a place in an arena, 16-byte aligned and large enough for the entry whose
    // lengths it names. The place is not given to another entry while the view is used: not within one critical section
    // of the shard, and not before a registered reader has left.
    private let base: UnsafeMutableRawPointer

    init(at base: UnsafeMutableRawPointer) {
        unsafe self.base = unsafe base
    }

    /// The entry `byteCount` bytes further on, which must be at a place of the same page.
    @inline(__always)
    func advanced(by byteCount: Int) -> Entry { unsafe Entry(at: base + byteCount) }

    /// The bytes that an entry takes before rounding.
    static func byteCount(keyByteCount: Int, storedByteCount: Int, encoding: EntryMetadata.Encoding) -> Int {
        let lengthByteCount = encoding.hasLength ? 4 : 0
        return headerByteCount + keyByteCount + lengthByteCount + storedByteCount
    }

    var timestamp: UInt64 { @inline(__always) get { unsafe base.load(as: UInt64.self) } }
    var origin: UInt32 {
        @inline(__always) get { unsafe base.loadUnaligned(fromByteOffset: 16, as: UInt32.self) }
    }
    var storedByteCount: Int {
        @inline(__always) get { Int(unsafe base.loadUnaligned(fromByteOffset: 20, as: UInt32.self)) }
    }
    var slotIndex: UInt16 { @inline(__always) get { unsafe base.load(fromByteOffset: 26, as: UInt16.self) } }
    var keyByteCount: Int {
        @inline(__always) get { Int(unsafe base.loadUnaligned(fromByteOffset: 8, as: UInt16.self)) }
    }
    var isTombstone: Bool { @inline(__always) get { flags & Self.tombstoneFlag != 0 } }
    /// Whether it lies in the memory of a ``GrowableEntry``.
    var isGrowable: Bool { @inline(__always) get { flags & Self.growableFlag != 0 } }
    var isCompressed: Bool { @inline(__always) get { flags & Self.compressedFlag != 0 } }
    var isLabelled: Bool { @inline(__always) get { flags & Self.labelledFlag != 0 } }
    var isCollection: Bool { @inline(__always) get { flags >> Self.kindShift != 0 } }
    var collectionKind: CollectionKind? {
        @inline(__always) get { CollectionKind(rawValue: flags >> Self.kindShift) }
    }
    /// Whether it is a tombstone, or has only a label.
    var isValueless: Bool { @inline(__always) get { flags & (Self.tombstoneFlag | Self.voidFlag) != 0 } }

    /// Whether it has a value that is no collection.
    var isString: Bool {
        @inline(__always) get { flags & (Self.tombstoneFlag | Self.voidFlag | 7 << Self.kindShift) == 0 }
    }

    var labelByteCount: Int {
        @inline(__always) get { isLabelled ? label.byteCount : 0 }
    }

    /// The entry's ``EntryLabel``, which was validated before it was stored; the entry must have one.
    var label: StoredLabel {
        @inline(__always) get { unsafe StoredLabel(base + (Self.headerByteCount &+ keyByteCount &+ 4)) }
    }

    /// Whether the entry has a label followed by an uncompressed value.
    var isLabelledRawValue: Bool {
        @inline(__always) get { isLabelled && storedByteCount &- label.byteCount == label.valueByteCount }
    }

    private var markByte: UnsafeMutablePointer<Atomic<UInt8>> {
        @inline(__always) get {
            unsafe (base + Self.markOffset).assumingMemoryBound(to: Atomic<UInt8>.self)
        }
    }

    var marks: Marks {
        @inline(__always) get { Marks(rawValue: unsafe markByte.pointee.load(ordering: .relaxed)) }
        @inline(__always) nonmutating set {
            unsafe markByte.pointee.store(newValue.rawValue, ordering: .relaxed)
        }
    }

    /// Prefetches the entry's first cache line.
    @inline(__always)
    func prefetch() { unsafe grid_prefetch(base) }

    /// Prefetches the next two cache lines, which complete a small entry; the entry's length is not known yet.
    @inline(__always)
    func prefetchRest() {
        // Safe because a prefetch does not access memory, so it may go beyond the end of the place.
        unsafe grid_prefetch(base + 64)
        unsafe grid_prefetch(base + 128)
    }

    /// Prefetches all of a small entry.
    @inline(__always)
    func prefetchAll() {
        prefetch()
        prefetchRest()
    }

    /// Sets marks atomically, because readers may set marks concurrently.
    func add(_ marks: Marks) { unsafe markByte.pointee.bitwiseOr(marks.rawValue, ordering: .relaxed) }

    /// Clears marks atomically, because readers may set marks concurrently.
    func remove(_ marks: Marks) { unsafe markByte.pointee.bitwiseAnd(~marks.rawValue, ordering: .relaxed) }

    /// Sets the reference bit unless it is set already, so that reads of a hot entry do not write to memory.
    @inline(__always)
    func noteUse() {
        if !marks.contains(.used) { add(.used) }
    }

    /// Clears the reference bit if it is set, and then also resets the count of reprieves.
    func forgetUse() { if marks.contains(.used) { remove([.used, .hot, .reprieves]) } }

    /// Whether the entry is hot, is close to it, or was hot before the latest passes of the hand.
    var wasHotLately: Bool { marks.contains(.hot) || reprieveCount >= Self.coolingCount }

    /// The marks of the entry that replaces this one: a rewrite counts as a use, and the reads so far still count.
    var rewrittenMarks: Marks {
        @inline(__always) get { marks.intersection([.hot, .reprieves]).union([.held, .used]) }
    }

    var reprieveCount: UInt8 { marks.intersection(.reprieves).rawValue >> 4 }

    func setReprieveCount(_ count: UInt8) {
        guard count != reprieveCount else { return }
        remove(.reprieves)
        add(Marks(rawValue: count << 4))
    }

    /// The bytes in use, before rounding.
    var byteCount: Int { @inline(__always) get { valueOffset &+ storedByteCount } }

    /// The number of the next free place, while this one is free.
    var nextFree: UInt16 {
        get { unsafe base.load(as: UInt16.self) }
        nonmutating set { unsafe base.storeBytes(of: newValue, as: UInt16.self) }
    }

    /// Poisons a place of `byteCount` bytes that no reader can see, apart from the words with ``nextFree`` and the marks.
    ///
    /// The poisoned fields are read with `loadUnaligned`, which the address sanitizer also sees in a debug build.
    func poison(placeByteCount byteCount: Int) {
        unsafe Poison(8..<24, from: base).apply()
        unsafe Poison(32..<byteCount, from: base).apply()
    }

    /// Poisons the value of a retired collection, which readers without the lock never look at.
    func poisonValue() { unsafe Poison(max(32, valueOffset)..<max(32, byteCount), from: base).apply() }

    func unpoison(placeByteCount byteCount: Int) { unsafe Poison(0..<byteCount, from: base).lift() }

    var version: Version {
        Version(timestamp: HybridTimestamp(packed: timestamp), origin: OriginTag(rawValue: origin))
    }

    /// The size of the value when it is not compressed.
    var uncompressedByteCount: Int {
        guard isCompressed else { return storedByteCount }
        // Safe because a compressed entry has a four-byte length after its key.
        return Int(
            unsafe base.loadUnaligned(fromByteOffset: Self.headerByteCount + keyByteCount, as: UInt32.self))
    }

    var metadata: EntryMetadata {
        guard _fastPath(!isCollection) else { return collectionMetadata }
        guard !isTombstone else { return .tombstone(version: version) }
        return EntryMetadata(
            version: version, expiry: WallTime(milliseconds: expiryMilliseconds),
            encoding: !isCompressed
                ? .raw
                : isLabelled
                    ? .labelled(valueByteCount: uncompressedByteCount)
                    : .lz4(uncompressedByteCount: uncompressedByteCount),
            isClaimed: marks.contains(.claimed))
    }

    private var collectionMetadata: EntryMetadata {
        @inline(never) get {
            guard !isTombstone, let kind = collectionKind else {
                return .tombstone(version: version, emptying: collectionKind)
            }
            return EntryMetadata(
                version: version, expiry: WallTime(milliseconds: expiryMilliseconds),
                encoding: .collection(kind))
        }
    }

    func hasExpiry(_ expiry: WallTime?) -> Bool { expiryMilliseconds == expiry?.milliseconds ?? Self.never }

    /// Whether the entry has an expiry.
    var expires: Bool { @inline(__always) get { expiryMilliseconds != Self.never } }

    /// The millisecond at which an expiring entry may be removed: its expiry, or later if its label retains it.
    var endMilliseconds: UInt64 {
        @inline(__always) get {
            guard _slowPath(isLabelled) else { return expiryMilliseconds }
            // Safe because the entry stays in place while the label is read.
            return EntryLabel.end(of: unsafe storedBytes.span, expiringAt: expiryMilliseconds)
        }
    }

    /// Whether the entry is past its expiry, and no label keeps it.
    @inline(__always)
    func isExpired(at now: WallTime) -> Bool { expires && endMilliseconds <= now.milliseconds }

    /// Whether the entry is a value that has not expired, or is kept by its label.
    func isKept(at now: WallTime) -> Bool { isLabelled ? !isExpired(at: now) : isLive(at: now) }

    /// Whether a loader holds an unexpired lease on the entry.
    @inline(__always)
    func isLeased(at now: WallTime) -> Bool {
        // Safe because the entry stays in place while the label is read.
        isLabelled && EntryLabel.hasLease(unsafe storedBytes.span, at: now)
    }

    /// Whether the entry may be served.
    @inline(__always)
    func isLive(at now: WallTime) -> Bool { !isTombstone && !hasExpired { $0 <= now } }

    /// Whether the entry's expiry has passed; calls `hasPassed` only if the entry has an expiry.
    @inline(__always)
    func hasExpired(_ hasPassed: (WallTime) -> Bool) -> Bool {
        expires && hasPassed(WallTime(milliseconds: expiryMilliseconds))
            && !PlantedDefect.servedAfterExpiry.isPlanted
    }

    /// The key; valid while the shard is locked and the entry in place.
    var keyBytes: UnsafeBufferPointer<UInt8> {
        @inline(__always) get {
            unsafe UnsafeBufferPointer(
                start: (base + Self.headerByteCount).assumingMemoryBound(to: UInt8.self), count: keyByteCount)
        }
    }

    var keySpace: KeySpace {
        // Safe because the entry stays in place while the key is read.
        @inline(__always) get { KeySpace(of: unsafe keyBytes.span) }
    }

    /// The value as stored; valid while the shard is locked and the entry in place.
    var storedBytes: UnsafeBufferPointer<UInt8> {
        @inline(__always) get {
            unsafe UnsafeBufferPointer(
                start: (base + valueOffset).assumingMemoryBound(to: UInt8.self), count: storedByteCount)
        }
    }

    /// Whether the entry's key is `key`.
    @inline(__always)
    func hasKey(_ key: Span<UInt8>) -> Bool {
        guard key.count == keyByteCount else { return false }
        // Safe because both buffers hold `key.count` bytes.
        return unsafe key.withUnsafeBytes { bytes in
            unsafe grid_same_bytes(base + Self.headerByteCount, bytes.baseAddress, keyByteCount)
        }
    }

    /// Writes an entry into this place, which must be large enough.
    @inline(__always)
    func write(
        key: Span<UInt8>, slotIndex: UInt16, metadata: EntryMetadata, stored: Span<UInt8>, marks: Marks
    ) {
        var flags: UInt8 = 0
        if metadata.isTombstone { flags |= Self.tombstoneFlag }
        if metadata.encoding.hasLength { flags |= Self.compressedFlag }
        if let kind = metadata.collectionKind { flags |= kind.rawValue << Self.kindShift }
        // Safe because the caller allocated `byteCount(keyByteCount:storedByteCount:encoding:)` bytes.
        unsafe base.storeBytes(of: UInt32(stored.count), toByteOffset: 20, as: UInt32.self)
        unsafe base.storeBytes(of: flags, toByteOffset: 24, as: UInt8.self)
        unsafe base.storeBytes(of: slotIndex, toByteOffset: 26, as: UInt16.self)
        self.marks = metadata.isClaimed ? marks.union(.claimed) : marks
        writeVersion(metadata.version, expiry: metadata.expiry, keyByteCount: key.count)
        unsafe key.withUnsafeBytes {
            unsafe grid_copy_key(base + Self.headerByteCount, $0.baseAddress, $0.count)
        }
        if metadata.encoding.hasLength {
            unsafe base.storeBytes(
                of: UInt32(metadata.encoding.claimedByteCount),
                toByteOffset: Self.headerByteCount + key.count,
                as: UInt32.self)
        }
        unsafe copy(stored, toByteOffset: valueOffset)
        if _slowPath(metadata.isLabelled) { finishLabel(isVoid: metadata.isVoid) }
    }

    /// Sets the flags of a newly written label, and replaces a zero basis with the entry's timestamp.
    @inline(never)
    private func finishLabel(isVoid: Bool) {
        unsafe base.storeBytes(
            of: flags | Self.labelledFlag | (isVoid ? Self.voidFlag : 0), toByteOffset: 24, as: UInt8.self)
        guard EntryLabel.word(at: EntryLabel.basisOffset, in: unsafe storedBytes.span) == 0 else { return }
        unsafe base.storeBytes(
            of: timestamp.littleEndian, toByteOffset: valueOffset + EntryLabel.basisOffset, as: UInt64.self)
    }

    /// Ends the lease in the label, if there is one; no reader may see the entry.
    func endLease() {
        guard isLabelled, let offset = EntryLabel.endOffset(in: unsafe storedBytes.span) else { return }
        unsafe base.storeBytes(of: 0, toByteOffset: valueOffset + offset, as: UInt64.self)
    }

    /// Gives the entry a new version and expiry, and leaves its bytes.
    func writeVersion(_ version: Version, expiry: WallTime?) {
        writeVersion(version, expiry: expiry, keyByteCount: keyByteCount)
    }

    /// Sets a collection's version and expiry without rewriting the key length, which lock-free readers may be reading.
    func restamp(_ version: Version, expiry: WallTime?) {
        let milliseconds = expiry?.milliseconds ?? Self.never
        unsafe base.storeBytes(of: version.timestamp.packed, as: UInt64.self)
        unsafe base.storeBytes(
            of: UInt16(truncatingIfNeeded: milliseconds), toByteOffset: 10, as: UInt16.self)
        unsafe base.storeBytes(of: UInt32(milliseconds >> 16), toByteOffset: 12, as: UInt32.self)
        unsafe base.storeBytes(of: version.origin.rawValue, toByteOffset: 16, as: UInt32.self)
    }

    /// Sets the stored length of a ``GrowableEntry``, whose memory must be accessible that far, and has the pool charge for it.
    func extend(to storedByteCount: Int, in pool: MemoryPool) {
        unsafe base.storeBytes(of: UInt32(storedByteCount), toByteOffset: 20, as: UInt32.self)
        unsafe pool.charge(EntryArena.rounded(byteCount), for: base)
    }

    /// Completes the header of a ``GrowableEntry`` that no reader can see yet.
    func prepareAdoption(inSlot slotIndex: UInt16, _ metadata: EntryMetadata, marks: Marks) {
        unsafe base.storeBytes(of: flags | Self.growableFlag, toByteOffset: 24, as: UInt8.self)
        unsafe base.storeBytes(of: slotIndex, toByteOffset: 26, as: UInt16.self)
        writeVersion(metadata.version, expiry: metadata.expiry)
        self.marks = marks
    }

    /// Overwrites a raw value from `offset` on, and fills any gap with zeros; the place must be large enough.
    func splice(_ bytes: Span<UInt8>, at offset: Int) {
        let count = storedByteCount
        // Safe because the caller has checked that the new length fits the place.
        unsafe (base + valueOffset + count).initializeMemory(
            as: UInt8.self, repeating: 0, count: max(0, offset - count))
        unsafe copy(bytes, toByteOffset: valueOffset + offset)
        unsafe base.storeBytes(
            of: UInt32(max(count, offset + bytes.count)), toByteOffset: 20, as: UInt32.self)
    }

    /// Copies the entry to another place of the same size, where it has only the given marks.
    func copy(to other: Entry, marks: Marks) {
        // Safe because the places are distinct and at least `byteCount` long. The marks are skipped, because readers may change them.
        unsafe other.base.copyMemory(from: base, byteCount: Self.markOffset)
        let rest = Self.markOffset + 1
        unsafe (other.base + rest).copyMemory(from: base + rest, byteCount: byteCount - rest)
        other.marks = marks
    }

    private var flags: UInt8 {
        @inline(__always) get { unsafe base.load(fromByteOffset: 24, as: UInt8.self) }
    }

    private var expiryAndKeyLength: UInt64 {
        @inline(__always) get { unsafe base.loadUnaligned(fromByteOffset: 8, as: UInt64.self) }
    }

    /// The wall-clock milliseconds of the expiry; all 48 bits are set when there is none.
    var expiryMilliseconds: UInt64 { @inline(__always) get { expiryAndKeyLength >> 16 } }

    private var valueOffset: Int {
        // A compressed value follows a four-byte length, and the value of `compressedFlag` is also 4.
        @inline(__always) get { Self.headerByteCount &+ keyByteCount &+ Int(flags & Self.compressedFlag) }
    }

    /// Whether the entry is an uncompressed string without a label.
    var isRawValue: Bool { @inline(__always) get { flags == 0 } }

    /// Whether the entry is a raw value of key space 0 that is neither on probation nor claimed, so that it needs none of the shard's special counters.
    var isOrdinary: Bool {
        @inline(__always) get {
            // Safe even for an empty key, because places are rounded up to 16 bytes and so extend beyond the header.
            unsafe flags == 0 && marks.rawValue & (Marks.newcomer.rawValue | Marks.claimed.rawValue) == 0
                && base.load(fromByteOffset: Self.headerByteCount, as: UInt8.self) != KeySpace.firstByte
        }
    }

    @inline(__always)
    private func writeVersion(_ version: Version, expiry: WallTime?, keyByteCount: Int) {
        let milliseconds = expiry?.milliseconds ?? Self.never
        unsafe base.storeBytes(of: version.timestamp.packed, as: UInt64.self)
        unsafe base.storeBytes(
            of: milliseconds << 16 | UInt64(keyByteCount), toByteOffset: 8, as: UInt64.self)
        unsafe base.storeBytes(of: version.origin.rawValue, toByteOffset: 16, as: UInt32.self)
    }

    @inline(__always)
    @unsafe private func copy(_ bytes: Span<UInt8>, toByteOffset offset: Int) {
        unsafe bytes.withUnsafeBytes { source in
            guard let start = source.baseAddress else { return }
            unsafe (base + offset).copyMemory(from: start, byteCount: source.count)
        }
    }
}

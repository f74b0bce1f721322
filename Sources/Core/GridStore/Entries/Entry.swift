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
///         24      1   flags: tombstone, compressed, labelled, void; in the upper three bits the kind of a collection
///         25      1   marks, which change while others read
///         26      2   slot
///         28      k   key
///       28+k      4   uncompressed length, only when compressed or labelled
///                 v   value as stored, behind its label if it has one
///
/// Nothing but the marks changes while the index refers to the entry, unless it is a collection: of that, only the key and the flags
/// may be read without the lock. A free place keeps the number of the next free one in
/// its first two bytes. Integers are in machine order, which is little-endian.
@safe struct Entry {
    static let headerByteCount = 28
    /// From this size on it costs less to wait for readers and change an entry in place than to copy it.
    static let largeByteCount = 64 << 10

    /// What a shard notes about an entry.
    struct Marks: OptionSet {
        let rawValue: UInt8

        /// The index refers to the entry.
        static let held = Marks(rawValue: 1)
        /// The entry was used since the eviction came by.
        static let used = Marks(rawValue: 2)
        /// The entry is on probation, see ``Probation``.
        static let newcomer = Marks(rawValue: 4)
        /// The entry was written on a condition, as locks are; see ``Reprieves``.
        static let claimed = Marks(rawValue: 8)
        /// Two bits that count its reprieves since it was last used.
        static let reprieves = Marks(rawValue: 48)
        /// The entry is a newcomer for which the queue has had no room.
        static let unqueued = Marks(rawValue: 64)
    }

    private static let tombstoneFlag: UInt8 = 2
    private static let compressedFlag: UInt8 = 4
    /// Comes with the flag above, whether or not the value behind the label is compressed.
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

    /// What lies so many bytes further on, which must be a place of the same page.
    @inline(__always)
    func advanced(by byteCount: Int) -> Entry { unsafe Entry(at: base + byteCount) }

    /// The bytes that an entry takes before rounding.
    static func byteCount(keyByteCount: Int, storedByteCount: Int, encoding: EntryMetadata.Encoding) -> Int {
        let lengthByteCount = encoding.hasLength ? 4 : 0
        return headerByteCount + keyByteCount + lengthByteCount + storedByteCount
    }

    var timestamp: UInt64 { @inline(__always) get { unsafe base.load(as: UInt64.self) } }
    var origin: UInt32 { @inline(__always) get { unsafe base.load(fromByteOffset: 16, as: UInt32.self) } }
    var storedByteCount: Int {
        @inline(__always) get { Int(unsafe base.load(fromByteOffset: 20, as: UInt32.self)) }
    }
    var slotIndex: UInt16 { @inline(__always) get { unsafe base.load(fromByteOffset: 26, as: UInt16.self) } }
    var keyByteCount: Int {
        @inline(__always) get { Int(unsafe base.load(fromByteOffset: 8, as: UInt16.self)) }
    }
    var isTombstone: Bool { @inline(__always) get { flags & Self.tombstoneFlag != 0 } }
    var isCompressed: Bool { @inline(__always) get { flags & Self.compressedFlag != 0 } }
    var isLabelled: Bool { @inline(__always) get { flags & Self.labelledFlag != 0 } }
    var isCollection: Bool { @inline(__always) get { flags >> Self.kindShift != 0 } }
    var collectionKind: CollectionKind? { CollectionKind(rawValue: flags >> Self.kindShift) }
    /// Whether it is a tombstone, or has only a label.
    var isValueless: Bool { @inline(__always) get { flags & (Self.tombstoneFlag | Self.voidFlag) != 0 } }

    var labelByteCount: Int {
        @inline(__always) get { isLabelled ? label.byteCount : 0 }
    }

    /// Only of an entry that has one, which was checked before it was stored.
    var label: StoredLabel {
        @inline(__always) get { unsafe StoredLabel(base + (Self.headerByteCount &+ keyByteCount &+ 4)) }
    }

    /// Whether a value follows the label as it was written.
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

    /// Asks for the beginning of the entry, before it is needed.
    @inline(__always)
    func prefetch() { unsafe grid_prefetch(base) }

    /// Asks for what follows the first cache line, which is all of a small entry; how long it is, nobody knows yet.
    @inline(__always)
    func prefetchRest() {
        // Only asked for, not read: it does not matter where the place ends.
        unsafe grid_prefetch(base + 64)
        unsafe grid_prefetch(base + 128)
    }

    /// Asks for all of a small entry.
    @inline(__always)
    func prefetchAll() {
        prefetch()
        prefetchRest()
    }

    /// Sets marks, whatever readers do meanwhile.
    func add(_ marks: Marks) { unsafe markByte.pointee.bitwiseOr(marks.rawValue, ordering: .relaxed) }

    /// Takes marks away, whatever readers do meanwhile.
    func remove(_ marks: Marks) { unsafe markByte.pointee.bitwiseAnd(~marks.rawValue, ordering: .relaxed) }

    /// Notes that the entry is in use; a popular one is only looked at.
    @inline(__always)
    func noteUse() {
        if !marks.contains(.used) { add(.used) }
    }

    /// Takes the mark of use away; the reprieves count from that use.
    func forgetUse() { if marks.contains(.used) { remove([.used, .reprieves]) } }

    var reprieveCount: UInt8 { marks.intersection(.reprieves).rawValue >> 4 }

    func setReprieveCount(_ count: UInt8) {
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

    var version: Version {
        Version(timestamp: HybridTimestamp(packed: timestamp), origin: OriginTag(rawValue: origin))
    }

    /// The size of the value when it is not compressed.
    var uncompressedByteCount: Int {
        guard isCompressed else { return storedByteCount }
        // A compressed entry has four bytes of length behind its key.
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

    /// Whether the entry is a value that ends by itself.
    var expires: Bool { @inline(__always) get { expiryMilliseconds != Self.never } }

    /// The millisecond from which on an entry that expires is of no use: its expiry, unless its label keeps it.
    var endMilliseconds: UInt64 {
        @inline(__always) get {
            guard _slowPath(isLabelled) else { return expiryMilliseconds }
            // The label is read before anything moves.
            return EntryLabel.end(of: unsafe storedBytes.span, expiringAt: expiryMilliseconds)
        }
    }

    /// Whether the entry is past its expiry, and no label keeps it.
    @inline(__always)
    func isExpired(at now: WallTime) -> Bool { expires && endMilliseconds <= now.milliseconds }

    /// Whether the entry is a value that has not expired, or is kept by its label.
    func isKept(at now: WallTime) -> Bool { isLabelled ? !isExpired(at: now) : isLive(at: now) }

    /// Whether a load of the entry is under way.
    @inline(__always)
    func isLeased(at now: WallTime) -> Bool {
        // The label is read before anything moves.
        isLabelled && EntryLabel.hasLease(unsafe storedBytes.span, at: now)
    }

    /// Whether the entry may be served.
    @inline(__always)
    func isLive(at now: WallTime) -> Bool { !isTombstone && !hasExpired { $0 <= now } }

    /// Whether the entry is not to be served any more; `hasPassed` is asked only about one that expires.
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
        // The key is read before anything moves.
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
        // Both hold `key.count` bytes.
        return unsafe key.withUnsafeBytes { bytes in
            unsafe grid_same_bytes(base + Self.headerByteCount, bytes.baseAddress, keyByteCount)
        }
    }

    /// Fills a place that is large enough.
    @inline(__always)
    func write(
        key: Span<UInt8>, slotIndex: UInt16, metadata: EntryMetadata, stored: Span<UInt8>, marks: Marks
    ) {
        var flags: UInt8 = 0
        if metadata.isTombstone { flags |= Self.tombstoneFlag }
        if metadata.encoding.hasLength { flags |= Self.compressedFlag }
        if let kind = metadata.collectionKind { flags |= kind.rawValue << Self.kindShift }
        // The caller allocated `byteCount(keyByteCount:storedByteCount:encoding:)` bytes.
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

    /// Flags a label that was just written, and gives it a basis if it has none.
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

    /// The same for a collection, whose key length others may read meanwhile.
    func restamp(_ version: Version, expiry: WallTime?) {
        let milliseconds = expiry?.milliseconds ?? Self.never
        unsafe base.storeBytes(of: version.timestamp.packed, as: UInt64.self)
        unsafe base.storeBytes(
            of: UInt16(truncatingIfNeeded: milliseconds), toByteOffset: 10, as: UInt16.self)
        unsafe base.storeBytes(of: UInt32(milliseconds >> 16), toByteOffset: 12, as: UInt32.self)
        unsafe base.storeBytes(of: version.origin.rawValue, toByteOffset: 16, as: UInt32.self)
    }

    /// Puts bytes over a raw value from `offset` on, with zeros in a gap; the place must be large enough.
    func splice(_ bytes: Span<UInt8>, at offset: Int) {
        let count = storedByteCount
        // The caller has compared the new length with the place.
        unsafe (base + valueOffset + count).initializeMemory(
            as: UInt8.self, repeating: 0, count: max(0, offset - count))
        unsafe copy(bytes, toByteOffset: valueOffset + offset)
        unsafe base.storeBytes(
            of: UInt32(max(count, offset + bytes.count)), toByteOffset: 20, as: UInt32.self)
    }

    /// Copies the entry to another place of the same size, where it has only the given marks.
    func copy(to other: Entry, marks: Marks) {
        // The places are distinct and both at least `byteCount` long. Readers may change the marks meanwhile.
        unsafe other.base.copyMemory(from: base, byteCount: Self.markOffset)
        let rest = Self.markOffset + 1
        unsafe (other.base + rest).copyMemory(from: base + rest, byteCount: byteCount - rest)
        other.marks = marks
    }

    private var flags: UInt8 {
        @inline(__always) get { unsafe base.load(fromByteOffset: 24, as: UInt8.self) }
    }

    private var expiryAndKeyLength: UInt64 {
        @inline(__always) get { unsafe base.load(fromByteOffset: 8, as: UInt64.self) }
    }

    /// The wall-clock milliseconds of the expiry; all 48 bits are set when there is none.
    var expiryMilliseconds: UInt64 { @inline(__always) get { expiryAndKeyLength >> 16 } }

    private var valueOffset: Int {
        // Four bytes of length precede a compressed value, which is what the flag is worth.
        @inline(__always) get { Self.headerByteCount &+ keyByteCount &+ Int(flags & Self.compressedFlag) }
    }

    /// Whether the entry is a value that is stored as it was written.
    var isRawValue: Bool { @inline(__always) get { flags == 0 } }

    /// Whether the entry is a plain value, with nothing that a shard counts apart.
    var isOrdinary: Bool {
        @inline(__always) get {
            // A place has room behind the header even if there is no key.
            unsafe flags == 0 && !marks.contains(.newcomer)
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

package import GridDeterminism
package import GridVersioning

/// What an entry carries in front of its value: its tags, and the state of a load.
///
///     ┌───────────┬──────┬──────────────┬───────┬────────┬───────┬──────────┬───────────────┐
///     │ tag count │ mark │ stale window │ basis │ tags   │ [end] │ [holder] │ [write stamp] │
///     │ 1         │ 1    │ 6            │ 8     │ 8 each │ 8     │ 4        │ 8             │
///     └───────────┴──────┴──────────────┴───────┴────────┴───────┴──────────┴───────────────┘
///
/// Integers are little-endian and times are milliseconds. End and holder are there unless the mark is 0, and the write stamp if it is
/// 3 or 4.
///
/// A label can keep its entry in the store after the expiry. Ordinary requests find nothing then, and only loaders see it.
///
/// The mark is 0 for none, 1 for a lease, 2 for an absence, 3 for an item and 4 for a stale item. With marks
/// 3 and 4, the end is 0 if there is no lease. A holder of 1 to 16 is a count of failed loads, and the end is
/// then that of their backoff.
package struct EntryLabel: Hashable, Sendable {
    /// The state of a load.
    package enum Mark: Hashable, Sendable {
        /// A member is loading the value, and others wait for it until `end`.
        case lease(holder: OriginTag, end: WallTime)
        /// The origin has no value; this negative result is cached until `end`.
        case absence(end: WallTime)
        /// What memcached clients know of the value. Like any mark it goes when the value is written or edited.
        case item(ItemMark)
    }

    /// How many tags an entry may have beside that of its namespace.
    package static let maximumTagCount = 32
    /// The length of the longest label.
    package static var maximumByteCount: Int {
        tagOffset + 8 * (maximumTagCount + 1) + byteCount(ofMark: itemMark)
    }
    /// The expiry of an entry that has a label and no value.
    package static var voidExpiry: WallTime { WallTime(milliseconds: 1) }

    /// A load that outlasts its lease may still store its result for this long.
    private static var leaseGraceInMilliseconds: UInt64 { 60_000 }
    /// How long an absence is retained after its end, so that the callers that waited for the load still find it.
    private static var absenceGraceInMilliseconds: UInt64 { 5_000 }
    static var basisOffset: Int { 8 }
    fileprivate static var tagOffset: Int { 16 }
    private static var leaseMark: UInt8 { 1 }
    private static var absenceMark: UInt8 { 2 }
    fileprivate static var itemMark: UInt8 { 3 }
    private static var staleItemMark: UInt8 { 4 }

    package var tags: [TagID]
    /// When the value was current: an invalidation of a tag at or after this stamp ends the entry.
    ///
    /// The store replaces zero by the stamp of the write.
    package var basis: HybridTimestamp
    /// How long after its expiry the value is kept.
    package var staleWindow: Duration
    package var mark: Mark?

    /// - Precondition: there are at most ``maximumTagCount`` tags and that of a namespace.
    package init(tags: [TagID], basis: HybridTimestamp = .zero, staleWindow: Duration = .zero) {
        precondition(tags.count <= Self.maximumTagCount + 1, "a label of \(tags.count) tags")
        self.tags = tags
        self.basis = basis
        self.staleWindow = staleWindow
    }

    /// Reads the label that `bytes` begin with; `nil` when there is none.
    package init?(beginning bytes: Span<UInt8>) {
        guard Self.byteCount(beginning: bytes) != nil else { return nil }
        tags = (0..<Int(bytes[0])).compactMap { TagID(rawValue: Self.tag($0, in: bytes)) }
        basis = HybridTimestamp(packed: Self.word(at: Self.basisOffset, in: bytes))
        staleWindow = .milliseconds(Self.word(at: 0, in: bytes) >> 16)
        guard let offset = Self.endOffset(in: bytes) else { return }
        let end = WallTime(milliseconds: Self.word(at: offset, in: bytes))
        let holder = OriginTag(rawValue: UInt32(Self.word(at: offset + 4, in: bytes) >> 32))
        if bytes[1] >= Self.itemMark {
            mark = .item(
                ItemMark(
                    writeStamp: HybridTimestamp(packed: Self.word(at: offset + 12, in: bytes)),
                    isStale: bytes[1] == Self.staleItemMark,
                    lease: end.milliseconds > 0 ? ItemMark.Lease(holder: holder, end: end) : nil))
        } else if end.milliseconds > 0 {
            mark = bytes[1] == Self.leaseMark ? .lease(holder: holder, end: end) : .absence(end: end)
        }
    }

    /// The label as it is stored and sent.
    package var bytes: [UInt8] {
        var bytes: [UInt8] = []
        bytes.reserveCapacity(Self.tagOffset + 8 * tags.count + Self.byteCount(ofMark: Self.itemMark))
        func append(_ word: UInt64, byteCount: Int = 8) {
            for index in 0..<byteCount { bytes.append(UInt8(truncatingIfNeeded: word >> UInt64(8 * index))) }
        }
        let (kind, end, holder): (UInt8, UInt64, UInt32) =
            switch mark {
            case nil: (0, 0, 0)
            case .lease(let holder, let end): (Self.leaseMark, end.milliseconds, holder.rawValue)
            case .absence(let end): (Self.absenceMark, end.milliseconds, 0)
            case .item(let item):
                (
                    item.isStale ? Self.staleItemMark : Self.itemMark, item.lease?.end.milliseconds ?? 0,
                    item.lease?.holder.rawValue ?? 0
                )
            }
        bytes += [UInt8(tags.count), kind]
        append(min(staleWindow.wholeMilliseconds, WallTime.maximum.milliseconds), byteCount: 6)
        append(basis.packed)
        for tag in tags { append(tag.rawValue) }
        guard mark != nil else { return bytes }
        append(end)
        append(UInt64(holder), byteCount: 4)
        if case .item(let item) = mark { append(item.writeStamp.packed) }
        return bytes
    }

    // MARK: Reading in place

    /// The length of the label that `bytes` begin with; `nil` when they are no label.
    @inline(__always)
    package static func byteCount(beginning bytes: Span<UInt8>) -> Int? {
        guard bytes.count >= tagOffset, Int(bytes[0]) <= maximumTagCount + 1, bytes[1] <= staleItemMark else {
            return nil
        }
        let byteCount = tagOffset &+ 8 &* Int(bytes[0]) &+ Self.byteCount(ofMark: bytes[1])
        return byteCount <= bytes.count ? byteCount : nil
    }

    @inline(__always)
    fileprivate static func byteCount(ofMark mark: UInt8) -> Int { mark == 0 ? 0 : mark < itemMark ? 12 : 20 }

    /// Until when an entry with these bytes and this expiry is kept.
    package static func end(beginning bytes: Span<UInt8>, expiringAt expiry: WallTime) -> WallTime {
        guard byteCount(beginning: bytes) != nil else { return expiry }
        return WallTime(milliseconds: end(of: bytes, expiringAt: expiry.milliseconds))
    }

    /// Until which millisecond an entry with this label and expiry is kept.
    static func end(of label: Span<UInt8>, expiringAt expiry: UInt64) -> UInt64 {
        let staleEnd = expiry + word(at: 0, in: label) >> 16
        guard let offset = endOffset(in: label) else { return staleEnd }
        let end = WallTime(milliseconds: word(at: offset, in: label)).milliseconds
        return max(
            staleEnd, end + (label[1] == absenceMark ? absenceGraceInMilliseconds : leaseGraceInMilliseconds))
    }

    /// Whether a load of the entry with this label is under way.
    static func hasLease(_ label: Span<UInt8>, at now: WallTime) -> Bool {
        guard label[1] != absenceMark, let offset = endOffset(in: label) else { return false }
        return now.milliseconds < word(at: offset, in: label)
    }

    /// Where the end of the mark lies, if there is a mark.
    static func endOffset(in label: Span<UInt8>) -> Int? {
        label[1] == 0 ? nil : tagOffset + 8 * Int(label[0])
    }

    private static func tag(_ index: Int, in label: Span<UInt8>) -> UInt64 {
        word(at: tagOffset &+ 8 &* index, in: label)
    }

    @inline(__always)
    static func word(at offset: Int, in label: Span<UInt8>) -> UInt64 {
        // Safe because the load checks its bounds.
        UInt64(littleEndian: unsafe label.bytes.unsafeLoadUnaligned(fromByteOffset: offset, as: UInt64.self))
    }
}

/// The ``EntryLabel`` of an entry in the store, read without checks.
///
/// Memory safety: the label was checked before it was stored, follows the length of its value, and stays in place as its entry does.
@safe struct StoredLabel {
    private let start: UnsafeRawPointer

    @inline(__always)
    init(_ start: UnsafeRawPointer) { unsafe self.start = start }

    var tagCount: Int { @inline(__always) get { Int(unsafe start.load(as: UInt8.self)) } }

    var basis: UInt64 { @inline(__always) get { word(at: EntryLabel.basisOffset) } }

    var byteCount: Int {
        @inline(__always) get {
            EntryLabel.tagOffset &+ 8 &* tagCount &+ EntryLabel.byteCount(ofMark: mark)
        }
    }

    var hasItemMark: Bool { @inline(__always) get { mark >= EntryLabel.itemMark } }

    private var mark: UInt8 { @inline(__always) get { unsafe start.load(fromByteOffset: 1, as: UInt8.self) } }

    /// The length of the value when it is not compressed.
    var valueByteCount: Int {
        @inline(__always) get { Int(unsafe start.loadUnaligned(fromByteOffset: -4, as: UInt32.self)) }
    }

    /// The value, if it is not compressed.
    var rawValue: UnsafeBufferPointer<UInt8> {
        @inline(__always) get {
            unsafe UnsafeBufferPointer(
                start: (start + byteCount).assumingMemoryBound(to: UInt8.self), count: valueByteCount)
        }
    }

    @inline(__always)
    func tag(_ index: Int) -> UInt64 { word(at: EntryLabel.tagOffset &+ 8 &* index) }

    @inline(__always)
    private func word(at offset: Int) -> UInt64 {
        UInt64(littleEndian: unsafe start.loadUnaligned(fromByteOffset: offset, as: UInt64.self))
    }
}

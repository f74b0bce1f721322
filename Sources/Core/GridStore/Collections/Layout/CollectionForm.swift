import GridVersioning

/// In which form the bytes of a collection are; it is their first byte, and the numbers are part of the protocol.
///
///     flat    ┌───┬────────┬─────────┬──────────┐      patch   ┌───┬──────────┐
///             │ 0 │ base 8 │ floor 8 │ records… │              │ 1 │ changes… │
///             └───┴────────┴─────────┴──────────┘              └───┴──────────┘
///
/// An empty byte string stands for a collection whose elements were not requested.
///
/// Stamps and lengths of fixed size are little-endian. Form 3 has two more fields of 64 bits after the floor,
/// and forms 4 and 7 are 0 and 3 with the ``expiriesBit``. A patch without changes only names a version. An
/// owner that lacks the base of a patch refuses it with the receipt `lacksBase`.
enum CollectionForm: UInt8, BitwiseCopyable {
    /// The form in which a whole collection is sent, and in which a small one is stored.
    case flat = 0
    /// Changes from a ``ChangeJournal``.
    case patch = 1
    /// How a large one is stored, with room to grow; it never leaves the store.
    case paged = 2
    /// The flat form with the stamp and the milliseconds of an ``InheritedExpiry`` behind the floor.
    case flatWithExpiry = 3
    /// What is left in an entry while its replacement is being stored; it cannot be read, and never leaves the store.
    case abandoned = 8
    /// Stands for a collection that its receiver has to fetch in ``CollectionPart``s; the size of its elements follows in 64 bits.
    case reference = 9

    /// The bit that is added to the number of a flat form if the values begin with an ``ExpiryPrefix``.
    static var expiriesBit: UInt8 { 4 }

    static var flatHeaderByteCount: Int { 17 }

    /// Whether a stored collection that begins with this byte has to be opened to learn of its expiries.
    static func mayHaveExpiries(_ first: UInt8) -> Bool {
        first & expiriesBit != 0 || first == paged.rawValue
    }

    /// The size that a reference states; `nil` for any other form.
    static func referencedByteCount(in bytes: ByteView) -> Int? {
        bytes.count == 9 && bytes[0] == reference.rawValue
            ? Int(clamping: bytes.word(at: 1) & UInt64(UInt32.max)) : nil
    }

    static func reference(toByteCount byteCount: Int) -> [UInt8] {
        [reference.rawValue] + (0..<8).map { UInt8(truncatingIfNeeded: byteCount >> (8 * $0)) }
    }

    init?(of bytes: ByteView) { self.init(rawValue: bytes.isEmpty ? .max : bytes[0] & ~Self.expiriesBit) }
}

/// What precedes the records of a flat form.
struct FlatHeader {
    let base: UInt64
    let floor: UInt64
    let hasExpiries: Bool
    let inheritedExpiry: InheritedExpiry
    let byteCount: Int

    /// `nil` unless the bytes begin like the flat form of such a collection.
    init?(of kind: CollectionKind, in bytes: ByteView) {
        let form = CollectionForm(of: bytes)
        byteCount = CollectionForm.flatHeaderByteCount + (form == .flat ? 0 : 16)
        guard form == .flat || form == .flatWithExpiry, bytes.count >= byteCount else { return nil }
        hasExpiries = bytes[0] & CollectionForm.expiriesBit != 0
        guard !hasExpiries || kind == .hash else { return nil }
        (base, floor, inheritedExpiry) = (
            bytes.word(at: 1), bytes.word(at: 9), InheritedExpiry(inFlat: bytes)
        )
    }
}

extension CollectionBody {
    /// Opens the bytes of a ``StoredCollection``, without validating it again.
    ///
    /// The collection is changed in `bytes`, so the caller must keep them in place and have exclusive access.
    @inline(__always)
    static func stored(_ kind: CollectionKind, in bytes: UnsafeMutableRawBufferPointer) -> CollectionBody {
        let view = unsafe ByteView(bytes.baseAddress, count: bytes.count)
        let memory = unsafe ImageMemory(borrowing: bytes)
        return CollectionForm(of: view) == .paged
            ? CollectionBody(kind, paged: memory) : CollectionBody(kind, flat: memory)
    }

    /// Reads the flat form; `nil` when the bytes are not that.
    init?(_ kind: CollectionKind, flat bytes: ByteView) {
        guard let flat = FlatHeader(of: kind, in: bytes) else { return nil }
        let (records, hasExpiries) = (bytes.dropping(flat.byteCount), flat.hasExpiries)
        var (offset, liveCount, removals) = (0, 0, (count: 0, byteCount: 0))
        while offset < records.count {
            guard let record = ElementRecord(in: records, at: offset), record.isSound(in: kind, hasExpiries)
            else {
                return nil
            }
            if record.isRemoved {
                removals = (removals.count &+ 1, removals.byteCount &+ record.byteCount)
            } else {
                liveCount &+= 1
            }
            offset &+= record.byteCount
        }
        let isPaged = records.count > RecordRun.pageByteCount
        guard isPaged || kind == .list || !Self.repeatsMember(inPage: records) else { return nil }
        guard let sources = isPaged ? Self.ordered(records, count: liveCount + removals.count, of: kind) : []
        else { return nil }
        // A ranking takes as much again, and growing would copy everything.
        let capacity = (kind == .sortedSet ? 3 : 2) * records.count
        self.init(kind, base: flat.base, floor: flat.floor, reserving: capacity)
        (header.inheritedExpiry, header.hasExpiries) = (flat.inheritedExpiry, hasExpiries)
        (header.removalCount, header.removalByteCount) = removals
        guard isPaged else {
            var page = PageTable.Page(capacity: records.count + 128, in: &memory)
            (page.used, page.liveCount, offset) = (records.count, liveCount, page.offset)
            memory.write(records, at: &offset)
            header.elements = RecordRun(header.elements.order, sole: page)
            return
        }
        header.elements = RecordRun(header.elements.order, of: sources, in: &memory) {
            source, offset, memory in
            var offset = offset
            memory.write(records.part(from: Int(source.offset), count: Int(source.byteCount)), at: &offset)
        }
    }

    /// Whether a member occurs twice among the validated records of one page; a 1,024-bit filter avoids nearly all comparisons.
    private static func repeatsMember(inPage records: ByteView) -> Bool {
        var (seen, offset) = (SIMD16<UInt64>.zero, 0)
        while let record = ElementRecord(in: records, at: offset) {
            let hash = ElementRecord.hash(of: record.member)
            let (word, bit) = (Int(hash >> 6 & 15), UInt64(1) << (hash & 63))
            var earlier = seen[word] & bit == 0 ? offset : 0
            while earlier < offset, let other = ElementRecord(in: records, at: earlier) {
                if other.member.equals(record.member) { return true }
                earlier += other.byteCount
            }
            seen[word] |= bit
            offset += record.byteCount
        }
        return false
    }

    /// The validated records in page order; `nil` if a member occurs twice.
    private static func ordered(_ records: ByteView, count: Int, of kind: CollectionKind) -> [RecordRun
        .Source]?
    {
        var (sources, offset) = ([RecordRun.Source](), 0)
        sources.reserveCapacity(count)
        while let record = ElementRecord(in: records, at: offset) {
            sources.append(
                RecordRun.Source(
                    key: kind == .list ? 0 : ElementRecord.hash(of: record.member), offset: UInt32(offset),
                    byteCount: UInt32(record.byteCount), isRemoved: record.isRemoved))
            offset += record.byteCount
        }
        guard kind != .list else { return sources }
        func member(_ source: RecordRun.Source) -> ByteView {
            ElementRecord(in: records, at: Int(source.offset))?.member ?? .empty
        }
        sources.sort { $0.key != $1.key ? $0.key < $1.key : member($0).precedes(member($1)) }
        let isRepeated = zip(sources, sources.dropFirst()).contains {
            $0.key == $1.key && member($0).equals(member($1))
        }
        return isRepeated ? nil : sources
    }

    private var flatByteCount: Int { header.inheritedExpiry.flatHeaderByteCount + header.elements.byteCount }

    var flatForm: [UInt8] { flatForm(byteCount: flatByteCount) }

    /// The flat form without its records.
    var flatHeader: [UInt8] { flatForm(byteCount: header.inheritedExpiry.flatHeaderByteCount) }

    func appendFlatForm(to bytes: inout [UInt8]) {
        bytes += flatHeader
        let pages = header.elements.pages
        for index in 0..<pages.count { bytes.append(pages.page(index, in: memory).bytes(in: memory)) }
    }

    private func flatForm(byteCount: Int) -> [UInt8] {
        // Safe because `writeFlatForm` initialises all of the bytes.
        unsafe [UInt8](unsafeUninitializedCapacity: byteCount) { bytes, count in
            writeFlatForm(to: unsafe ImageMemory(borrowing: UnsafeMutableRawBufferPointer(bytes)))
            count = byteCount
        }
    }

    private func writeFlatForm(to target: borrowing ImageMemory) {
        header.inheritedExpiry.write(toFlat: target, hasExpiries: header.hasExpiries)
        target.store(header.base.littleEndian, at: 1)
        target.store(header.floor.littleEndian, at: 9)
        var offset = header.inheritedExpiry.flatHeaderByteCount
        let pages = header.elements.pages
        guard offset < target.capacity else { return }
        for index in 0..<pages.count {
            target.write(pages.page(index, in: memory).bytes(in: memory), at: &offset)
        }
    }

    /// The changes since `base` as a patch; `nil` when the journal does not have them all.
    func patch(from base: Version, to version: Version) -> [UInt8]? {
        var bytes = [CollectionForm.patch.rawValue]
        guard base != version else { return bytes }
        guard let changes = header.journal.changes(from: base, to: version, in: memory) else { return nil }
        bytes.append(changes)
        return bytes
    }

    /// Writes the header back if the form in which the collection was changed still suits it; returns whether it does.
    mutating func saveInPlace(hasJournal: Bool) -> Bool {
        guard memory.isBorrowed else { return false }
        if beganFlat {
            memory.store(header.floor.littleEndian, at: 9)
            return header.inheritedExpiry.stamp == 0
                && CollectionForm.flatHeaderByteCount + header.elements.byteCount == memory.capacity
        }
        // A growable collection shrinks further before it is packed, so that there is little left to copy.
        guard byteCount > memory.capacity / (memory.isGrowable ? 8 : 4),
            header.elements.byteCount > RecordRun.pageByteCount / 2,
            !hasJournal || header.journal.capacity > 0 || memory.isGrowable
        else { return false }
        saveHeader()
        return true
    }

    @inline(__always)
    mutating func saveHeader() {
        (header.end, header.growth) = (memory.end, memory.growth)
        memory.store(header, at: 0)
    }

    /// Lets the journal of a growable collection keep up with its size, up to `limit` bytes.
    @inline(never)
    mutating func enlargeJournal(upTo limit: Int) {
        let wanted = min(ChangeJournal.capacity(forByteCount: byteCount), limit)
        guard wanted >= 2 * header.journal.capacity || wanted == limit, wanted > header.journal.capacity
        else { return }
        header.journal.enlarge(to: wanted, in: &memory)
    }

    /// Whether its stored form is the flat one.
    var isStoredFlat: Bool { header.elements.byteCount <= RecordRun.pageByteCount }

    /// The bytes of a ``StoredCollection``.
    mutating func storedForm(hasJournal: Bool, limit: Int) -> ImageMemory {
        guard !isStoredFlat else {
            var flat = ImageMemory(capacity: flatByteCount)
            writeFlatForm(to: flat)
            flat.end = flat.capacity
            return flat
        }
        prepareRanking()
        // With a quarter to spare in the pages, an eighth behind them and the journal, it takes up to 1.6 times its records.
        let share = max(0, min(100, (limit - byteCount * 11 / 10) * 200 / byteCount))
        var image = ImageMemory(capacity: byteCount * 7 / 4 + 2_048)
        _ = image.allocate(MemoryLayout<Header>.size)
        let journalCapacity =
            hasJournal ? max(512, ChangeJournal.capacity(forByteCount: byteCount) * share / 100) : 0
        var packed = packed(into: &image, slack: share / 4, journalCapacity: journalCapacity)
        (packed.end, packed.growth) = (image.end, image.growth)
        _ = image.allocate(max(RecordRun.pageByteCount, byteCount / 8) * share / 100)
        image.store(packed, at: 0)
        return image
    }
}

extension ElementRecord {
    @inline(__always)
    func isSound(in kind: CollectionKind, _ hasExpiries: Bool) -> Bool {
        guard kind != .list else { return rest.isEmpty && !isRemoved }
        guard let value = stampAndValue?.value else { return false }
        return isRemoved ? value.isEmpty : hasExpiries ? ExpiryPrefix.split(value) != nil : kind.admits(value)
    }
}

extension CollectionKind {
    /// Whether a member may have this value.
    @inline(__always)
    func admits(_ value: ByteView) -> Bool {
        switch self {
        case .hash: true
        case .set, .list: value.isEmpty
        case .sortedSet: value.withSpan { Score(bytes: $0) != nil }
        }
    }
}

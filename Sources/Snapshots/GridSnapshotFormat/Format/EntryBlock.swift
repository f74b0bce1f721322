private import GridCollections
package import GridDeterminism
private import GridIdentity
private import GridReplication
package import GridStore
package import GridWire

/// A manifest's description of one block: entries that are compressed and checksummed together.
///
/// The block itself is a sequence of entries, encoded as for replication. It is compressed with LZ4 if its stored and expanded
/// lengths differ. ``SnapshotPart`` shows the layout of this description.
package struct EntryBlock: Hashable, Sendable {
    /// Receives an entry in its replicated form; the spans are valid only during the call.
    package typealias Visitor = (_ key: Span<UInt8>, EntryMetadata, _ stored: Span<UInt8>) -> Void

    /// The largest value, and room for the entries before it.
    private static let maximumByteCount = 1 << 30
    /// A longer block has a large value, which the store has compressed if that pays.
    private static let maximumCompressedByteCount = 1 << 20

    package let slots: ClosedRange<UInt16>
    package let entryCount: Int
    /// The stored length, which is less than `expandedByteCount` if the block is compressed.
    package let byteCount: Int
    private let expandedByteCount: Int
    private let checksum: UInt32

    var isCompressed: Bool { byteCount != expandedByteCount }

    /// Describes `entries`, and replaces them with the bytes to store, which may be compressed.
    init(packing entries: inout [UInt8], count: Int, of slots: ClosedRange<UInt16>, compressing: Bool = true)
    {
        self.slots = slots
        entryCount = count
        expandedByteCount = entries.count
        if compressing, entries.count <= Self.maximumCompressedByteCount,
            let block = LZ4Bytes.compress(entries)
        {
            entries = block
        }
        byteCount = entries.count
        checksum = CRC32C.value(of: entries.span)
    }

    init(from reader: inout WireReader) throws(WireError) {
        let (first, last) = (try reader.readUInt16(), try reader.readUInt16())
        guard first <= last, Int(last) < KeySlot.count else {
            throw .invalidValue(field: "slot", value: UInt64(last))
        }
        slots = first...last
        entryCount = try reader.readCount(of: "entries", maximum: Self.maximumByteCount)
        byteCount = try reader.readCount(of: "block", maximum: Self.maximumByteCount)
        expandedByteCount = try reader.readCount(of: "expanded block", maximum: Self.maximumByteCount)
        checksum = try reader.readUInt32()
        guard byteCount > 0 else { throw .invalidValue(field: "block", value: 0) }
    }

    package func write(to writer: inout WireWriter) {
        writer.write(slots.lowerBound)
        writer.write(slots.upperBound)
        for count in [entryCount, byteCount, expandedByteCount] { writer.writeCount(count) }
        writer.write(checksum)
    }

    /// Gives each entry of the stored bytes to `body`; returns what is wrong with them, if anything.
    package func visit(_ stored: Span<UInt8>, _ body: Visitor) -> String? {
        guard stored.count == byteCount else { return "it is cut short" }
        guard CRC32C.value(of: stored) == checksum else { return "a checksum is wrong" }
        guard isCompressed else { return visit(entries: stored, body) }
        guard let entries = LZ4Bytes.expand(stored, toByteCount: expandedByteCount) else {
            return "a block is not LZ4"
        }
        return visit(entries: entries.span, body)
    }

    private func visit(entries: Span<UInt8>, _ body: Visitor) -> String? {
        var reader = WireReader(entries)
        do throws(WireError) {
            for _ in 0..<entryCount {
                let key = try reader.readCountedBytes("key", maximum: StoreConfiguration.maximumKeyByteCount)
                guard !key.isEmpty else { return "a key is empty" }
                let metadata = try reader.readMetadata()
                body(key, metadata, try reader.readStoredBytes())
            }
            try reader.finish()
            return nil
        } catch {
            return "\(error)"
        }
    }
}

extension SnapshotPart.Stretch {
    /// Gives `body` the entries of the intact blocks of this stretch; returns the first problem with the other blocks.
    package func visit(_ bytes: [UInt8]?, _ body: EntryBlock.Visitor) -> SnapshotError? {
        guard let bytes else { return .missing(name) }
        var (offset, problem) = (0, String?.none)
        for block in blocks {
            let found = block.visit(
                bytes.span.extracting(droppingFirst: offset).extracting(first: block.byteCount), body)
            problem = problem ?? found
            offset += block.byteCount
        }
        return problem.map { .damaged(name, $0) }
    }
}

extension EntryMetadata {
    /// Whether a client may still read the entry, or a loader may still serve it as stale; a snapshot holds only such entries.
    package func isOfUse(_ stored: Span<UInt8>, at wall: WallTime) -> Bool {
        guard !isTombstone else { return false }
        guard let expiry, expiry <= wall else { return true }
        guard isLabelled, expiry != EntryLabel.voidExpiry else { return false }
        return EntryLabel(beginning: stored).map { wall < expiry + $0.staleWindow } ?? false
    }
}

package import GridIdentity
package import GridWire

/// One object with entries: the header of an ``Envelope``, and then blocks in the order of their slots.
///
/// A manifest describes each block, so a member can fetch and verify just the byte ranges of its own slots:
///
///     text    name within parts/
///     list of blocks
///       u16     first slot
///       u16     last slot
///       count   entries
///       count   stored bytes
///       count   expanded bytes
///       u32     CRC-32C of the stored bytes
package struct SnapshotPart: Hashable, Sendable {
    /// Adjacent blocks, which a restore fetches with one request.
    package struct Stretch: Hashable, Sendable {
        /// The name of the part's object.
        package let name: String
        package fileprivate(set) var range: Range<Int>
        package fileprivate(set) var blocks: [EntryBlock]
    }

    /// Reading this many unneeded bytes costs less than another request.
    private static let longestGap = 16 << 10
    /// Bounds the memory of a restore, unless one block is longer.
    private static let longestStretch = 1 << 20

    /// The name within `parts/`.
    let fileName: String
    var blocks: [EntryBlock] = []

    package var name: String { SnapshotShelf.Folder.parts.name(fileName) }

    /// The part as it appears in a listing of `parts/`.
    var listing: ListedObject { ListedObject(name: fileName, byteCount: byteCount) }

    package var byteCount: Int { blocks.reduce(Envelope.headerByteCount) { $0 + $1.byteCount } }

    package var entryCount: Int { blocks.reduce(0) { $0 + $1.entryCount } }

    /// The byte ranges to fetch for the entries of `slots`.
    package func stretches(with slots: SlotSet) -> [Stretch] {
        var (stretches, offset, skipped) = ([Stretch](), Envelope.headerByteCount, [EntryBlock]())
        for block in blocks {
            let end = offset + block.byteCount
            defer { offset = end }
            guard block.slots.contains(where: { slots.contains(KeySlot(index: $0)) }) else {
                skipped.append(block)
                continue
            }
            if let last = stretches.indices.last,
                offset - stretches[last].range.upperBound <= Self.longestGap,
                end - stretches[last].range.lowerBound <= Self.longestStretch
            {
                stretches[last].range = stretches[last].range.lowerBound..<end
                stretches[last].blocks += skipped + [block]
            } else {
                stretches.append(Stretch(name: name, range: offset..<end, blocks: [block]))
            }
            skipped = []
        }
        return stretches
    }

    package func write(to writer: inout WireWriter) {
        writer.writeText(fileName)
        writer.writeCount(blocks.count)
        for block in blocks { block.write(to: &writer) }
    }
}

extension SnapshotPart {
    init(from reader: inout WireReader) throws(WireError) {
        fileName = try reader.readText("part", maximumByteCount: 64)
        // A name must not lead out of the folder.
        guard SnapshotID(beginning: fileName) != nil,
            fileName.allSatisfy({ $0.isASCII && ($0.isHexDigit || $0 == "-") })
        else {
            throw .invalidText(field: "part")
        }
        for _ in 0..<(try reader.readCount(of: "blocks", maximum: 1 << 20)) {
            blocks.append(try EntryBlock(from: &reader))
        }
    }
}

private import GridCollections
import GridWire

/// The kind of a stored object, and the header and checksum around its content.
///
///     ┌──────────┬─────────┬──────┬─────────┬─────────────────────────┐
///     │ GRIDSNAP │ version │ kind │ content │ CRC-32C of all the rest │
///     │ 8        │ 2       │ 1    │         │ 4                       │
///     └──────────┴─────────┴──────┴─────────┴─────────────────────────┘
///
/// The widths are in bytes. The numbers of the kinds are part of the format. Contents use the wire format's encodings of
/// integers, counts, texts and sets of slots. In their layouts, a `list` is a count followed by that many items.
package enum Envelope: UInt8 {
    case manifest = 1
    /// It has no checksum at its end, because its manifest has one for each block.
    case part = 2
    /// A manifest of the slots of one member.
    case share = 3
    case presence = 4
    case ancestry = 5
    /// A manifest without entries.
    case fences = 6
    case changes = 7

    static let version: UInt16 = 1
    static let headerByteCount = 11
    private static let magic = Array("GRIDSNAP".utf8)

    var header: [UInt8] { Self.magic + [UInt8(Self.version >> 8), UInt8(Self.version & 0xFF), rawValue] }

    func sealing(_ content: (inout WireWriter) -> Void) -> [UInt8] {
        var writer = WireWriter()
        let header = header
        writer.writeBytes(header.span)
        content(&writer)
        let written = writer.takeBytes()
        let checksum = CRC32C.value(of: written.span)
        return written + (0..<4).map { UInt8(truncatingIfNeeded: checksum >> (24 - 8 * $0)) }
    }

    /// Throws unless the object `name` begins with the header of this kind.
    func checkHeader(of bytes: [UInt8], named name: String) throws(SnapshotError) {
        guard bytes.count >= Self.headerByteCount, bytes.starts(with: Self.magic) else {
            throw .damaged(name, "it does not begin with GRIDSNAP and a version")
        }
        let version = UInt16(bytes[8]) << 8 | UInt16(bytes[9])
        guard version <= Self.version else {
            throw SnapshotError(
                .newerFormat,
                "\(name) has format version \(version), and this release reads up to \(Self.version); upgrade, or use another snapshot URL"
            )
        }
        guard bytes.starts(with: header) else { throw .damaged(name, "it is no \(self)") }
    }

    func open<Content>(
        _ bytes: [UInt8], named name: String, _ read: (inout WireReader) throws(WireError) -> Content
    ) throws(SnapshotError) -> Content {
        try checkHeader(of: bytes, named: name)
        let end = bytes.count - 4
        guard end >= Self.headerByteCount,
            CRC32C.value(of: bytes.span.extracting(first: end))
                == bytes[end...].reduce(0, { $0 << 8 | UInt32($1) })
        else { throw .damaged(name, "its checksum is wrong") }
        var reader = WireReader(bytes.span.extracting(Self.headerByteCount..<end))
        do throws(WireError) {
            let content = try read(&reader)
            try reader.finish()
            return content
        } catch {
            throw .damaged(name, "\(error)")
        }
    }
}

extension CRC32C {
    package static func value(of bytes: Span<UInt8>) -> UInt32 {
        var checksum = CRC32C()
        checksum.combine(bytes)
        return checksum.value
    }
}

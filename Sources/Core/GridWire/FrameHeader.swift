/// The twelve bytes before every message on a byte stream.
///
///      0        4        5        6        8        12
///     ┌────────┬────────┬────────┬────────┬────────┬───────────┐
///     │ length │ format │ kind   │ check  │ CRC32C │ payload … │
///     └────────┴────────┴────────┴────────┴────────┴───────────┘
///
/// `length` counts the payload. `format` is ``currentFormat``; a reader refuses others, because it cannot know
/// where such a frame ends. `kind` is for the layer above. `check` is the lower half of the CRC32C of the six
/// bytes before it, so a damaged length is detected at once instead of after waiting for bytes that never come. The
/// checksum covers the first eight bytes and the payload, so a flipped bit anywhere in a frame is found.
package struct FrameHeader: Hashable, Sendable {
    /// How many bytes a header takes.
    package static let byteCount = 12
    /// The frame layout that this code writes and reads.
    package static let currentFormat: UInt8 = 1

    /// Everything before the checksum, as one integer.
    private let fields: UInt64
    private let checksum: UInt32

    package var payloadByteCount: Int { Int(fields >> 32) }
    package var kind: UInt8 { UInt8(truncatingIfNeeded: fields >> 16) }

    /// The header of a frame that is to be written.
    fileprivate init(kind: UInt8, _ payload: Span<UInt8>) {
        let unchecked =
            UInt64(UInt32(payload.count)) << 32 | UInt64(Self.currentFormat) << 24 | UInt64(kind) << 16
        fields = unchecked | UInt64(Self.check(of: unchecked))
        checksum = Self.checksum(of: fields, payload)
    }

    /// Reads a header and checks everything that can be checked without the payload.
    @_lifetime(reader: copy reader)
    init(from reader: inout WireReader, maximumPayloadByteCount: Int) throws(WireError) {
        fields = try reader.readUInt64()
        checksum = try reader.readUInt32()
        let format = UInt8(truncatingIfNeeded: fields >> 24)
        guard format == Self.currentFormat else {
            throw .invalidValue(field: "frame format", value: UInt64(format))
        }
        let (expected, actual) = (UInt16(truncatingIfNeeded: fields), Self.check(of: fields))
        guard actual == expected else {
            throw .checksumMismatch(expected: UInt32(expected), actual: UInt32(actual))
        }
        guard payloadByteCount <= maximumPayloadByteCount else {
            throw .limitExceeded(
                field: "frame length", value: UInt64(payloadByteCount),
                maximum: UInt64(maximumPayloadByteCount))
        }
    }

    /// Compares the checksum with that of the payload that came with the header.
    func verify(_ payload: Span<UInt8>) throws(WireError) {
        let actual = Self.checksum(of: fields, payload)
        guard actual == checksum else { throw .checksumMismatch(expected: checksum, actual: actual) }
    }

    /// Writes the header where room was left for it.
    fileprivate func write(at offset: Int, into writer: inout WireWriter) {
        writer.overwrite(at: offset, with: fields)
        writer.overwrite(at: offset + 8, with: checksum)
    }

    /// The check of the first six bytes of a header.
    private static func check(of fields: UInt64) -> UInt16 {
        var checksum = CRC32C()
        checksum.combine(fields, byteCount: 6)
        return UInt16(truncatingIfNeeded: checksum.value)
    }

    private static func checksum(of fields: UInt64, _ payload: Span<UInt8>) -> UInt32 {
        var checksum = CRC32C()
        checksum.combine(fields)
        checksum.combine(payload)
        return checksum.value
    }
}

extension WireWriter {
    /// Appends one frame: room for the header, what `payload` writes, then the header's length and checksums.
    ///
    /// When `payload` throws, nothing is appended.
    package mutating func writeFrame<Failure: Error>(
        kind: UInt8, _ payload: (inout WireWriter) throws(Failure) -> Void
    ) throws(Failure) {
        let start = count
        if start == 0 { reserveFirstFrame() }
        // Neither the length nor the checksums are known yet.
        writeRoom(ofByteCount: FrameHeader.byteCount)
        do throws(Failure) {
            try payload(&self)
        } catch {
            truncate(to: start)
            throw error
        }
        let header = FrameHeader(kind: kind, span.extracting((start + FrameHeader.byteCount)...))
        header.write(at: start, into: &self)
    }
}

import GridCollections
import GridReplication
import GridStore
import GridWire

/// A message for another zone, of the kind `compressed`.
///
///     ┌──────┬────────────┬──────────────────────────────────┐
///     │ kind │ byte count │ LZ4 block: header and all fields │
///     └──────┴────────────┴──────────────────────────────────┘
struct CompressedMessage {
    /// Shorter messages hardly shrink.
    private static let minimumByteCount = 128

    let kind: UInt8
    let payload: [UInt8]

    /// Reads and expands a message.
    init(_ bytes: Span<UInt8>, maximumByteCount: Int) throws(WireError) {
        var reader = WireReader(bytes)
        kind = try reader.readUInt8()
        let byteCount = try reader.readCount(of: "expanded bytes", maximum: maximumByteCount)
        guard kind != DataKind.compressed, let expanded = LZ4Bytes.expand(reader.rest, toByteCount: byteCount)
        else { throw .invalidValue(field: "compressed message", value: UInt64(kind)) }
        payload = expanded
    }

    /// The payload of the compressed message; `nil` when that saves little.
    static func payload(kind: UInt8, _ payload: [UInt8]) -> [UInt8]? {
        guard payload.count >= minimumByteCount, let block = LZ4Bytes.compress(payload) else { return nil }
        var writer = WireWriter(reservingByteCount: block.count + 8)
        writer.write(kind)
        writer.writeCount(payload.count)
        writer.writeBytes(block.span)
        return writer.takeBytes()
    }
}

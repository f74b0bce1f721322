/// The single frame that a datagram contains.
///
/// A datagram arrives whole or not at all, so one that is not exactly one frame is damaged. Unlike on a stream, the damage
/// does not affect later frames.
package struct DatagramFrame: ~Escapable {
    package let kind: UInt8
    package let payload: Span<UInt8>

    /// Reads a datagram and checks it as a frame of a stream is checked.
    @_lifetime(copy datagram)
    package init(_ datagram: Span<UInt8>) throws(WireError) {
        var reader = WireReader(datagram)
        let header = try FrameHeader(from: &reader, maximumPayloadByteCount: datagram.count)
        let payload = try reader.readBytes(header.payloadByteCount)
        try reader.finish()
        try header.verify(payload)
        kind = header.kind
        self.payload = payload
    }
}

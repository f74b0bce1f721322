/// A QUIC packet with a reserved version, which any QUIC server answers with a Version Negotiation packet.
///
/// The form of both packets is the same in all versions (RFC 8999, sections 5.1 and 6), so no library is needed:
///
///     first byte │ version (4) │ length, destination connection ID │ length, source connection ID │ …
struct VersionQuestion {
    /// Servers do not answer shorter datagrams (RFC 9000, section 14.1).
    private static let byteCount = 1_200
    /// A version that is reserved for forcing version negotiation (RFC 9000, section 15).
    private static let version: [UInt8] = [0x1A, 0x2A, 0x3A, 0x4A]

    /// The connection ID, which the answer echoes.
    private let name: [UInt8]

    /// Makes a packet with the connection ID `name`; if that is random, only a receiver of the packet can answer it.
    init(name: UInt64) {
        self.name = (0..<8).map { UInt8(truncatingIfNeeded: name >> ($0 * 8)) }
    }

    var datagram: [UInt8] {
        let length = [UInt8(name.count)]
        let header = [0xC0] + Self.version + length + name + length + name
        return header + [UInt8](repeating: 0, count: Self.byteCount - header.count)
    }

    func isAnswered(by datagram: Span<UInt8>) -> Bool {
        // A Version Negotiation packet has version 0, and is addressed to the connection ID that was sent.
        let expected = [0, 0, 0, 0, UInt8(name.count)] + name
        guard datagram.count > expected.count, datagram[0] & 0x80 != 0 else { return false }
        return expected.indices.allSatisfy { datagram[$0 + 1] == expected[$0] }
    }
}

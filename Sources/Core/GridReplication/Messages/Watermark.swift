package import GridVersioning
package import GridWire

/// A member's promise to an owner that the writes it accepted up to some stamp have reached that owner.
///
/// The promise covers only the slots that the owner has in the named placement. On the wire, the four fields have 64 bits each,
/// in the order of their declaration.
package struct Watermark: Hashable, Sendable {
    /// The fingerprint of the member's placement; zero while it is about to place the slots anew.
    package var placement: UInt64
    /// When the member adopted that placement; earlier writes may have gone to other owners.
    package var placedAt: HybridTimestamp
    /// Every write that the member accepted up to this stamp has reached the owner.
    package var delivered: HybridTimestamp
    /// Everything that the member held at this stamp has been compared with the owner's copy, and has reached it.
    package var compared: HybridTimestamp

    /// The watermark that promises nothing.
    package static let none = Watermark(placement: 0, placedAt: .zero, delivered: .zero, compared: .zero)

    package init(
        placement: UInt64, placedAt: HybridTimestamp, delivered: HybridTimestamp, compared: HybridTimestamp
    ) {
        self.placement = placement
        self.placedAt = placedAt
        self.delivered = delivered
        self.compared = compared
    }
}

extension WireWriter {
    package mutating func write(_ watermark: Watermark) {
        write(watermark.placement)
        write(watermark.placedAt.packed)
        write(watermark.delivered.packed)
        write(watermark.compared.packed)
    }
}

extension WireReader {
    @_lifetime(self: copy self)
    package mutating func readWatermark() throws(WireError) -> Watermark {
        Watermark(
            placement: try readUInt64(), placedAt: HybridTimestamp(packed: try readUInt64()),
            delivered: HybridTimestamp(packed: try readUInt64()),
            compared: HybridTimestamp(packed: try readUInt64()))
    }
}

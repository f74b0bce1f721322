package import GridVersioning
package import GridWire

/// What one member says to an owner about everything that it accepted for it.
///
/// It speaks of the slots that the owner has in the placement that is named, and of nothing else.
package struct Watermark: Hashable, Sendable {
    /// The fingerprint of the member's placement; zero while it is about to place the slots anew.
    package var placement: UInt64
    /// When the member placed the slots so: what it sent before may have gone to others.
    package var placedAt: HybridTimestamp
    /// Every write that the member accepted up to this stamp has reached the owner.
    package var delivered: HybridTimestamp
    /// Everything that the member held at this stamp has been compared with the owner's copy, and has reached it.
    package var compared: HybridTimestamp

    /// Says nothing.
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

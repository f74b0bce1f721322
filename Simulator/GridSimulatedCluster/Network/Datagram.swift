package import GridDeterminism

/// One datagram of a connection: it arrives as a whole, late, damaged, twice or never, and waits for no other.
package final class Datagram {
    package let connection: Connection
    /// The end that it is for.
    package let reader: Connection.Side
    package let sentAt: Instant
    package let bytes: [UInt8]
    /// Whether a copy of it has arrived.
    var hasArrived = false

    init(_ bytes: [UInt8], on connection: Connection, for reader: Connection.Side, sentAt: Instant) {
        self.bytes = bytes
        self.connection = connection
        self.reader = reader
        self.sentAt = sentAt
    }

    /// The bytes as they arrive with one bit inverted, or as they were sent without one.
    package func bytes(damagedAt bit: Int?) -> [UInt8] {
        guard let bit else { return bytes }
        var damaged = bytes
        damaged[bit / 8] ^= 1 << UInt8(bit % 8)
        return damaged
    }
}

/// What the network does to one copy of a datagram.
struct DatagramPassage {
    /// How long the copy is under way; `nil` when it is lost.
    let delay: Duration?
    /// The bit that arrives inverted, if one does.
    let damagedBit: Int?

    /// Decides what happens to a datagram of `byteCount` bytes, copy by copy.
    static func all(
        byteCount: Int, _ conditions: NetworkConditions, _ chance: inout RandomStream
    ) -> [DatagramPassage] {
        let isRepeated = chance.happens(partsPerMillion: conditions.duplicationPartsPerMillion)
        return (0..<(isRepeated ? 2 : 1)).map { _ in
            let isLost = chance.happens(partsPerMillion: conditions.lossPartsPerMillion)
            let isDamaged = chance.happens(partsPerMillion: conditions.corruptionPartsPerMillion)
            let bit = chance.next(below: byteCount * 8)
            let delay = conditions.delay(&chance) + conditions.detour(&chance)
            return DatagramPassage(delay: isLost ? nil : delay, damagedBit: isDamaged ? bit : nil)
        }
    }
}

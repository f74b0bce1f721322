/// One of the 16,384 units in which keys are owned, handed over and compared.
///
/// The slot of a key is the CRC-16/XMODEM of its bytes modulo 16,384. When the key contains `{tag}` with at least
/// one byte between the first `{` and the next `}`, only the tag is hashed, so keys that share a tag share owners.
/// These are the slots of Redis Cluster, so its clients compute the same ones.
///
/// Source: "Redis cluster specification", sections Key distribution model and Hash tags.
@usableFromInline
package struct KeySlot: Hashable, Comparable, Sendable {
    /// How many slots there are.
    @inlinable
    package static var count: Int { 16_384 }

    /// `0..<16_384`.
    @usableFromInline
    package let index: UInt16

    /// Names a slot by its index.
    ///
    /// - Precondition: `index` is below ``count``.
    @inlinable
    package init(index: UInt16) {
        precondition(index < Self.count, "slot \(index) is not below \(Self.count)")
        self.index = index
    }

    /// The slot that `key` belongs to.
    @inlinable @inline(__always)
    package init(of key: Span<UInt8>) {
        let sum = CRC16.checksum(of: key)
        index =
            UInt16(truncatingIfNeeded: sum >> 16 != 0 ? Self.taggedChecksum(of: key) : sum)
            & UInt16(Self.count - 1)
    }

    @inlinable
    package static func < (left: KeySlot, right: KeySlot) -> Bool { left.index < right.index }

    /// The checksum of the bytes that decide the slot: the first non-empty tag, else all of them.
    @usableFromInline @inline(never)
    static func taggedChecksum(of key: Span<UInt8>) -> UInt32 {
        var opening = 0
        while opening < key.count, key[opening] != UInt8(ascii: "{") { opening += 1 }
        var closing = opening + 1
        while closing < key.count, key[closing] != UInt8(ascii: "}") { closing += 1 }
        let hasTag = closing < key.count && closing > opening + 1
        return CRC16.checksum(of: hasTag ? key.extracting(opening + 1..<closing) : key)
    }
}

import GridDeterminism
import GridStore

/// The sum of some items of a set: one cell of a rateless invertible Bloom lookup table.
///
/// Sums are exclusive ors, so the sum of two sets' symbols is the symbol of the items in which they differ: what both
/// have cancels out.
package struct CodedSymbol: Hashable, Sendable {
    package private(set) var timestamp: UInt64 = 0
    package private(set) var keyHash: UInt32 = 0
    package private(set) var origin: UInt16 = 0
    /// The sum of the items' checksums: it tells whether the rest is one item or the sum of several.
    package private(set) var checksum: UInt32 = 0

    package init() {}

    package init(timestamp: UInt64, keyHash: UInt32, origin: UInt16, checksum: UInt32) {
        self.timestamp = timestamp
        self.keyHash = keyHash
        self.origin = origin
        self.checksum = checksum
    }

    package var isEmpty: Bool { self == CodedSymbol() }

    /// The item, if the symbol contains exactly one; a sum of several is mistaken for one with a probability of 2⁻³².
    var singleItem: KeyVersion? {
        let item = KeyVersion(timestamp: timestamp, keyHash: keyHash, origin: origin)
        return !isEmpty && Self.checksum(of: item) == checksum ? item : nil
    }

    /// Adds an item that is not in the sum, or takes out one that is.
    mutating func toggle(_ item: KeyVersion) {
        timestamp ^= item.timestamp
        keyHash ^= item.keyHash
        origin ^= item.origin
        checksum ^= Self.checksum(of: item)
    }

    mutating func formDifference(_ other: CodedSymbol) {
        timestamp ^= other.timestamp
        keyHash ^= other.keyHash
        origin ^= other.origin
        checksum ^= other.checksum
    }

    private static func checksum(of item: KeyVersion) -> UInt32 {
        UInt32(truncatingIfNeeded: StableHash.mix(item.hash ^ 0x6A09_E667_F3BC_C908))
    }
}

import GridDeterminism
import GridIdentity
package import GridWire

/// A Bloom filter of keys, in 2 MiB; with a million keys it has about 2 % false positives.
///
/// Snapshots store it, so the place of a key is part of their format.
package struct KeyFilter: Hashable, Sendable {
    /// The two bits of a key.
    package struct Place: Hashable, Sendable {
        package let index: Int
        package let mask: UInt64

        package init(of key: Span<UInt8>) {
            var checksum = CRC32C()
            checksum.combine(key)
            let hash = StableHash.mix(UInt64(checksum.value))
            index = Int(hash >> 12) % KeyFilter.wordCount
            mask = 1 << (hash & 63) | 1 << (hash >> 6 & 63)
        }
    }

    package static var wordCount: Int { 1 << 18 }

    /// Empty for a filter without keys.
    private var words: [UInt64] = []

    package init() {}

    package func mayContain(_ key: Span<UInt8>) -> Bool {
        guard !words.isEmpty else { return false }
        let place = Place(of: key)
        return words[place.index] & place.mask == place.mask
    }

    package mutating func formUnion(_ other: KeyFilter) {
        for (index, word) in other.words.enumerated() { insert(word, at: index) }
    }

    package mutating func insert(_ bits: UInt64, at index: Int) {
        guard bits != 0 else { return }
        if words.isEmpty { words = Array(repeating: 0, count: Self.wordCount) }
        words[index] |= bits
    }

    /// Writes how many words are not zero, and the index and the bits of each.
    package func write(to writer: inout WireWriter) {
        writer.writeCount(words.count { $0 != 0 })
        for (index, word) in words.enumerated() where word != 0 {
            writer.writeCount(index)
            writer.write(word)
        }
    }

    package init(from reader: inout WireReader) throws(WireError) {
        for _ in 0..<(try reader.readCount(of: "filter words", maximum: Self.wordCount)) {
            let index = try reader.readCount(of: "filter index", maximum: Self.wordCount - 1)
            insert(try reader.readUInt64(), at: index)
        }
    }
}

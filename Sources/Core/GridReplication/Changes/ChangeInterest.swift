private import GridDeterminism

/// A key or a prefix that somebody watches, as a hash; the values are part of the protocol.
///
/// The lowest seven bits say how many bytes of a key are hashed. A longer prefix is cut, so an interest may match more keys than
/// were asked for.
package struct ChangeInterest: Hashable, Sendable {
    /// The length that stands for a whole key.
    package static var wholeKey: Int { 63 }

    package let rawValue: UInt64

    package init(rawValue: UInt64) { self.rawValue = rawValue }

    package init(_ bytes: Span<UInt8>, isPrefix: Bool) {
        let length = isPrefix ? min(bytes.count, Self.wholeKey - 1) : Self.wholeKey
        var hash = StableHash()
        hash.combine(isPrefix ? bytes.extracting(first: length) : bytes)
        self.init(hash, length: length)
    }

    private init(_ hash: StableHash, length: Int) { rawValue = hash.value & ~127 | UInt64(length) }

    /// The bit of its length among the `lengths` of ``forEach(matching:lengths:_:)``.
    package var lengthBit: UInt64 { 1 << (rawValue & 63) }

    /// The interest's bit in a 64-bit mask, with which members select interests without listing them.
    package var bit: UInt64 { 1 << (rawValue >> 58) }

    /// Calls `body` with every interest in `key` that has one of `lengths`.
    package static func forEach(matching key: Span<UInt8>, lengths: UInt64, _ body: (ChangeInterest) -> Void)
    {
        var (hash, hashedCount, rest) = (StableHash(), 0, lengths)
        while rest != 0 {
            let length = rest.trailingZeroBitCount
            rest &= rest - 1
            let end = length == wholeKey ? key.count : length
            guard end <= key.count else { continue }
            hash.combine(key.extracting(hashedCount..<end))
            hashedCount = end
            body(ChangeInterest(hash, length: length))
        }
    }
}

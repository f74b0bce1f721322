private import GridCollections

/// Bytes that replace those of a string from an offset on; zeros fill a gap before them.
package struct ValuePiece: Hashable, Sendable {
    package let offset: Int
    package var bytes: [UInt8]

    package init(_ bytes: [UInt8], at offset: Int) { (self.offset, self.bytes) = (offset, bytes) }

    package var range: Range<Int> { offset..<offset + bytes.count }

    /// Ranges that cover `ranges`: ascending, and more than `gap` bytes apart.
    package static func joining(_ ranges: [Range<Int>], gap: Int = 0) -> [Range<Int>] {
        var joined: [Range<Int>] = []
        for range in ranges.sorted(by: { $0.lowerBound < $1.lowerBound }) {
            if let last = joined.last, range.lowerBound - last.upperBound <= gap {
                joined[joined.count - 1] = last.lowerBound..<max(last.upperBound, range.upperBound)
            } else {
                joined.append(range)
            }
        }
        return joined
    }

    /// The pieces of `value` in `ranges`, padded with zeros.
    package static func copying(_ ranges: [Range<Int>], of value: Span<UInt8>) -> [ValuePiece] {
        var pieces: [ValuePiece] = []
        for range in ranges {
            var bytes = [UInt8](copying: value.extracting(range.clamped(to: value.indices)))
            bytes += repeatElement(0, count: range.count - bytes.count)
            pieces.append(ValuePiece(bytes, at: range.lowerBound))
        }
        return pieces
    }
}

extension [ValuePiece] {
    /// The least length of a value that holds them.
    package var end: Int { reduce(0) { Swift.max($0, $1.range.upperBound) } }

    package var byteCount: Int { reduce(0) { $0 + $1.bytes.count } }

    package func splice(into value: inout [UInt8]) {
        for piece in self { value.splice(piece.bytes.span, at: piece.offset) }
    }
}

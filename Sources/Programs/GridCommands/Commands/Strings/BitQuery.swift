import GridStore

/// A question about a range of bits, which is answered from only the bytes that hold them.
struct BitQuery: Hashable, Sendable {
    enum Question: Hashable, Sendable {
        /// How many are 1.
        case count
        case firstOne
        case firstZero
        /// Like ``firstZero``, but the value counts as padded with zeros.
        case firstZeroOrEnd
    }

    /// Both ends are included; negative ones count from the end of the value.
    var range = ValuePart.whole
    /// Whether the range counts bits, not bytes.
    var isInBits = false
    var question = Question.count

    var part: ValuePart { isInBits ? ValuePart(start: range.start >> 3, end: range.end >> 3) : range }

    /// The lengths of the beginnings of a long range that a search tries first.
    private static var headByteCounts: [Int] { [4 << 10, 128 << 10] }

    /// Whether it is a search that may have ``heads(inByteCount:)``.
    var mayEndEarly: Bool {
        question != .count && ((part.start < 0) != (part.end < 0) || !heads(inByteCount: 1 << 40).isEmpty)
    }

    /// Searches of ever longer beginnings of the range in a value of that length; one that finds a bit has this query's answer.
    func heads(inByteCount byteCount: Int) -> [BitQuery] {
        let bytes = part.range(inByteCount: byteCount)
        guard question != .count else { return [] }
        let start = isInBits ? range.range(inByteCount: byteCount * 8).lowerBound : bytes.lowerBound * 8
        return Self.headByteCounts.filter { $0 < bytes.count }.map {
            BitQuery(
                range: ValuePart(start: Int64(start), end: Int64((bytes.lowerBound + $0) * 8 - 1)),
                isInBits: true, question: question == .firstOne ? .firstOne : .firstZero)
        }
    }

    var answerWithoutValue: Int64 { question == .firstOne ? -1 : 0 }

    /// `bytes` are the ``part`` of a value of `byteCount` bytes.
    func answer(from bytes: Span<UInt8>, ofByteCount byteCount: Int) -> Int64 {
        let start = part.range(inByteCount: byteCount).lowerBound * 8
        let bits = isInBits ? range.range(inByteCount: byteCount * 8) : start..<start + bytes.count * 8
        guard !bits.isEmpty, !bytes.isEmpty else { return question == .count ? 0 : -1 }
        let (first, last) = (UInt8.max >> (bits.lowerBound % 8), UInt8.max << (7 - (bits.upperBound - 1) % 8))
        var count = 0
        for index in bytes.indices {
            var byte = question == .count || question == .firstOne ? bytes[index] : ~bytes[index]
            if index == 0 { byte &= first }
            if index == bytes.count - 1 { byte &= last }
            guard question == .count || byte == 0 else {
                return Int64(start + index * 8 + byte.leadingZeroBitCount)
            }
            count += byte.nonzeroBitCount
        }
        return Int64(question == .count ? count : question == .firstZeroOrEnd ? bits.upperBound : -1)
    }
}

import GridDeterminism

extension UInt8 {
    var isBlank: Bool { self == 0x20 || self == 0x09 }

    var isDigit: Bool { self &- 0x30 < 10 }
}

extension ArraySlice<UInt8> {
    var text: String { String(decoding: self, as: UTF8.self) }

    /// The text with its ASCII letters in lower case.
    var lowercasedText: String {
        let text = text
        return contains { $0 &- 0x41 < 26 }
            ? String(decoding: map { $0 &- 0x41 < 26 ? $0 | 0x20 : $0 }, as: UTF8.self) : text
    }

    var trimmed: ArraySlice<UInt8> {
        var (start, end) = (startIndex, endIndex)
        while start < end, self[start].isBlank { start += 1 }
        while start < end, self[end - 1].isBlank { end -= 1 }
        return self[start..<end]
    }

    /// `nil` unless there are 1 to 18 digits and nothing else.
    var wholeNumber: Int? {
        guard (1...18).contains(count) else { return nil }
        var number = 0
        for byte in self {
            guard byte.isDigit else { return nil }
            number = number &* 10 &+ Int(byte &- 0x30)
        }
        return number
    }

    /// A hash of the bytes that is the same in every process.
    package var stableHash: UInt64 {
        var hash = StableHash()
        hash.combine(span)
        return hash.value
    }

    /// The bytes as text that is safe in a terminal: what is not a visible character becomes `\xNN`.
    package func printable(upTo characterCount: Int = 60) -> String {
        let head = Array(prefix(4 * characterCount + 4))
        var parts: [String] = []
        var index = 0
        while index < head.count, parts.count <= characterCount {
            let length = Swift.max(1, (~head[index]).leadingZeroBitCount)
            let bytes = head[index...].prefix(length)
            if let text = String(validating: bytes, as: UTF8.self),
                text.unicodeScalars.allSatisfy(\.isVisible)
            {
                parts.append(text)
                index += length
            } else {
                parts.append("\\x" + (head[index] < 16 ? "0" : "") + String(head[index], radix: 16))
                index += 1
            }
        }
        return parts.prefix(characterCount).joined() + (parts.count > characterCount ? "…" : "")
    }

    var quoted: String { "'\(printable())'" }
}

extension Unicode.Scalar {
    fileprivate var isVisible: Bool {
        let hidden: [Unicode.GeneralCategory] = [
            .control, .format, .lineSeparator, .paragraphSeparator, .privateUse, .unassigned,
        ]
        return !hidden.contains(properties.generalCategory)
    }
}

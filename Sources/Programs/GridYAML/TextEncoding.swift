extension [UInt8] {
    /// The text as UTF-8 without a byte order mark.
    ///
    /// UTF-16, which Windows tools write, is converted; without a byte order mark it shows by the zero byte of its first character.
    /// If it is malformed it is left as it is, for the parser to refuse.
    var asUTF8: ArraySlice<UInt8> {
        if starts(with: [0xEF, 0xBB, 0xBF]) { return dropFirst(3) }
        let hasMark = starts(with: [0xFE, 0xFF]) || starts(with: [0xFF, 0xFE])
        guard count.isMultiple(of: 2), hasMark || prefix(2).count(where: { $0 == 0 }) == 1 else {
            return self[...]
        }
        let isBigEndian = self[0] == (hasMark ? 0xFE : 0)
        let units = stride(from: hasMark ? 2 : 0, to: count, by: 2).map { index in
            let unit = UInt16(self[index]) << 8 | UInt16(self[index + 1])
            return isBigEndian ? unit : unit.byteSwapped
        }
        return String(validating: units, as: UTF16.self).map { ArraySlice($0.utf8) } ?? self[...]
    }
}

extension ArraySlice<UInt8> {
    /// Whether the byte at `index` ends a line: a line feed, or a carriage return without one after it.
    func endsLine(at index: Int) -> Bool {
        self[index] == UInt8(ascii: "\n")
            || self[index] == UInt8(ascii: "\r") && self[(index + 1)...].first != UInt8(ascii: "\n")
    }
}

extension [UInt8] {
    /// The text as UTF-8 without a byte order mark.
    ///
    /// UTF-16 with a byte order mark, which Windows PowerShell writes, is converted. If it is malformed it is left
    /// as it is, for the parser to refuse.
    var asUTF8: ArraySlice<UInt8> {
        if starts(with: [0xEF, 0xBB, 0xBF]) { return dropFirst(3) }
        let isBigEndian = starts(with: [0xFE, 0xFF])
        guard isBigEndian || starts(with: [0xFF, 0xFE]), count.isMultiple(of: 2) else { return self[...] }
        let units = stride(from: 2, to: count, by: 2).map { index in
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

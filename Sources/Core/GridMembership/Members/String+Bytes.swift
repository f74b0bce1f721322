extension String {
    /// Whether the text has these UTF-8 bytes.
    func hasBytes(_ bytes: Span<UInt8>) -> Bool {
        guard utf8.count == bytes.count else { return false }
        var index = 0
        for byte in utf8 {
            guard bytes[index] == byte else { return false }
            index += 1
        }
        return true
    }
}

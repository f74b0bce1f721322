extension String {
    /// Whether both texts have the same UTF-8 bytes.
    ///
    /// The standard library's `==` also accepts canonically equivalent Unicode, such as "é" and "e" with a combining accent.
    /// Stable hashes and the wire format use the bytes, so identities are compared by bytes as well. Mixing the two comparisons
    /// would make searches in a sorted collection miss elements.
    package func hasSameBytes(as other: String) -> Bool {
        // Fast path: short strings are stored inline, so equal ones nearly always have the same bit pattern.
        if looksLike(other) { return true }
        // Strings that `==` finds different also differ in their bytes, and `==` is faster than comparing the bytes.
        return utf8.count == other.utf8.count && self == other && utf8.elementsEqual(other.utf8)
    }

    /// Whether both `String` values have the same bit pattern, which implies the same bytes; the converse does not hold.
    private func looksLike(_ other: String) -> Bool {
        // Safe because the loads stay within the two `String` values, and their bits are only compared, never dereferenced.
        unsafe withUnsafeBytes(of: self) { left in
            unsafe withUnsafeBytes(of: other) { right in
                for offset in stride(from: 0, to: MemoryLayout<String>.size, by: 4) {
                    let isEqual =
                        unsafe left.load(fromByteOffset: offset, as: UInt32.self)
                        == right.load(fromByteOffset: offset, as: UInt32.self)
                    guard isEqual else { return false }
                }
                return true
            }
        }
    }

    /// Whether the UTF-8 bytes of this text come before those of `other` in lexicographic order.
    package func precedesInBytes(_ other: String) -> Bool {
        utf8.lexicographicallyPrecedes(other.utf8)
    }
}

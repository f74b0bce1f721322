private import CLZF

/// A string that Redis has compressed.
///
/// This is the one file that touches liblzf.
struct LZFBlock {
    /// The longest back reference takes three bytes and stands for 264.
    private static let maximumRatio: UInt64 = 88

    let byteCount: Int
    let expandedByteCount: Int

    /// Returns `nil` for lengths that no LZF block can have, so that a decompression bomb allocates no memory.
    init?(byteCount: UInt64, expandedByteCount: UInt64) {
        guard (1...UInt64(UInt32.max)).contains(byteCount), expandedByteCount <= UInt32.max,
            (1...byteCount * Self.maximumRatio).contains(expandedByteCount),
            byteCount <= 2 * expandedByteCount
        else { return nil }
        (self.byteCount, self.expandedByteCount) = (Int(byteCount), Int(expandedByteCount))
    }

    /// `nil` unless `bytes` expand to exactly the announced length.
    func expand(_ bytes: [UInt8]) -> [UInt8]? {
        precondition(bytes.count == byteCount, "a block of \(byteCount) bytes has \(bytes.count)")
        var expanded = [UInt8](repeating: 0, count: expandedByteCount)
        // Safe because `lzf_decompress` gets both arrays with their lengths and does not keep them, and neither is empty.
        let count = unsafe lzf_decompress(bytes, UInt32(byteCount), &expanded, UInt32(expandedByteCount))
        return count == expandedByteCount ? expanded : nil
    }
}

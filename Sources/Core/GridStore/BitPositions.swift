/// Where a word has its bits set, in order: the lanes of a bucket that matched, or the numbers of some threads.
struct BitPositions<Word: FixedWidthInteger>: Sequence, IteratorProtocol {
    var bits: Word

    var isEmpty: Bool { bits == 0 }

    @inline(__always)
    mutating func next() -> Int? {
        guard bits != 0 else { return nil }
        defer { bits &= bits &- 1 }
        return bits.trailingZeroBitCount
    }
}

import GridStore

/// Some of the bytes of a long value.
struct ByteRuns: Sendable {
    /// In ascending order; no two overlap or touch.
    private(set) var pieces: [ValuePiece] = []
    private(set) var byteCount = 0

    /// Adds bytes, which replace those that it has at their offsets.
    mutating func write(_ piece: ValuePiece) {
        guard !piece.bytes.isEmpty else { return }
        // This shares the bytes of a whole value instead of copying them.
        guard !pieces.isEmpty else { return (pieces, byteCount) = ([piece], piece.bytes.count) }
        let first = firstIndex(endingAtOrAfter: piece.offset)
        let end = pieces[first...].firstIndex { $0.offset > piece.range.upperBound } ?? pieces.count
        byteCount -= pieces[first..<end].reduce(0) { $0 + $1.bytes.count }
        var joined = ValuePiece([], at: piece.offset)
        // The first piece grows in place, so that appending costs only the new bytes.
        if first < end, pieces[first].offset <= piece.offset {
            joined = ValuePiece(exchange(&pieces[first].bytes, with: []), at: pieces[first].offset)
        }
        for part in pieces[first..<end] + [piece] where !part.bytes.isEmpty {
            [ValuePiece(part.bytes, at: part.offset - joined.offset)].splice(into: &joined.bytes)
        }
        byteCount += joined.bytes.count
        pieces.replaceSubrange(first..<end, with: [joined])
    }

    func covers(_ range: Range<Int>) -> Bool {
        let index = firstIndex(endingAtOrAfter: range.upperBound)
        return range.isEmpty || index < pieces.count && pieces[index].offset <= range.lowerBound
    }

    /// Puts the bytes that it has in the range of `target` there.
    func overlay(_ target: inout ValuePiece) {
        for piece in pieces[firstIndex(endingAtOrAfter: target.offset)...] {
            guard piece.offset < target.range.upperBound else { return }
            let shared = piece.range.clamped(to: target.range)
            target.bytes.replaceSubrange(
                shared.lowerBound - target.offset..<shared.upperBound - target.offset,
                with: piece.bytes[shared.lowerBound - piece.offset..<shared.upperBound - piece.offset])
        }
    }

    private func firstIndex(endingAtOrAfter offset: Int) -> Int {
        var (low, high) = (0, pieces.count)
        while low < high {
            let middle = (low + high) / 2
            if pieces[middle].range.upperBound < offset { low = middle + 1 } else { high = middle }
        }
        return low
    }
}

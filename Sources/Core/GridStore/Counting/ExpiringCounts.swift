import GridIdentity

/// How many values of each key space in a shard have an expiry.
struct ExpiringCounts: Equatable {
    /// Apart from the others, so that a plain write adds to one word.
    private var ofSpaceZero = 0
    private var ofOtherSpaces = SIMD16<Int>.zero

    subscript(space: KeySpace) -> Int { space == .zero ? ofSpaceZero : ofOtherSpaces[Int(space.number)] }

    @inline(__always)
    mutating func add(_ count: Int, to space: KeySpace) {
        if space == .zero { ofSpaceZero &+= count } else { ofOtherSpaces[Int(space.number)] += count }
    }
}

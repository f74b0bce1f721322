import GridIdentity

/// How many values of key space 0 each slot of a shard has.
///
/// Every key is counted when it is inserted or removed, and tombstones and values of other key spaces are subtracted again. So a
/// write that replaces one plain value with another updates no count.
struct SlotCounts {
    private var counts: [Int32]
    /// How many of them are flushed and have not been swept; empty when none is.
    private var flushedCounts: [Int32] = []
    private let shardBitCount: Int

    init(shardCount: Int) {
        shardBitCount = shardCount.trailingZeroBitCount
        counts = [Int32](repeating: 0, count: KeySlot.count >> shardBitCount)
    }

    @inline(__always)
    mutating func add(_ sign: Int, toSlot index: UInt16) {
        counts[Int(index) &>> shardBitCount] &+= Int32(truncatingIfNeeded: sign)
    }

    /// Counts all current values as flushed until the sweep has finished, as the ``FenceLedger`` does.
    mutating func beginFlush() { flushedCounts = counts }

    mutating func noteSwept(inSlot index: UInt16) {
        if !flushedCounts.isEmpty { flushedCounts[Int(index) >> shardBitCount] -= 1 }
    }

    mutating func endFlush() { flushedCounts = [] }

    mutating func removeAll() { (counts, flushedCounts) = (counts.map { _ in 0 }, []) }

    func count(ofSlot index: UInt16) -> Int {
        let position = Int(index) >> shardBitCount
        return max(0, Int(counts[position] - (flushedCounts.isEmpty ? 0 : max(0, flushedCounts[position]))))
    }

    /// The sum over those of `slots` that the shard has.
    func sum(of slots: SlotSet, shardIndex: Int) -> Int {
        counts.indices.reduce(0) { sum, position in
            let index = UInt16(position << shardBitCount | shardIndex)
            return slots.contains(KeySlot(index: index)) ? sum + count(ofSlot: index) : sum
        }
    }

    func checkInvariants(against arena: borrowing EntryArena) {
        var (position, rest) = (ArenaPosition(), counts)
        while let (entry, _) = arena.nextEntry(from: &position) {
            if entry.isValueOfSpaceZero { rest[Int(entry.slotIndex) >> shardBitCount] -= 1 }
        }
        precondition(rest == Array(repeating: 0, count: rest.count), "the counts of the slots are wrong")
    }
}

extension Entry {
    var isValueOfSpaceZero: Bool { !isTombstone && keySpace == .zero }
}

import GridIdentity

/// How many values of key space 0 each slot of a shard has; nothing is kept until somebody asks.
struct SlotCounts {
    private var counts: [Int32] = []
    private var shardBitCount = 0
    private(set) var isKept = false

    init() {}

    /// Begins to keep counts; the caller then adds what is held already.
    init(shardCount: Int) {
        shardBitCount = shardCount.trailingZeroBitCount
        counts = [Int32](repeating: 0, count: KeySlot.count >> shardBitCount)
        isKept = true
    }

    mutating func add(_ entry: Entry, by sign: Int) {
        guard !entry.isTombstone, entry.keySpace == .zero else { return }
        counts[Int(entry.slotIndex) >> shardBitCount] += Int32(sign)
    }

    mutating func removeAll() { counts = counts.map { _ in 0 } }

    /// The sum over those of `slots` that the shard has.
    func sum(of slots: SlotSet, shardIndex: Int) -> Int {
        counts.enumerated().reduce(0) { sum, slot in
            let isWanted = slots.contains(KeySlot(index: UInt16(slot.offset << shardBitCount | shardIndex)))
            return isWanted ? sum + Int(slot.element) : sum
        }
    }
}

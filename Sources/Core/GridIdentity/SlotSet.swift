/// A set of slots: one bit for each of the 16,384.
///
/// Insertion and lookup are inlinable, because a placement change calls them for every slot (see `gridbench simulator`).
@usableFromInline
package struct SlotSet: Hashable, Sendable {
    private static let wordCount = KeySlot.count / 64
    /// What all empty sets share until something is added to them, so that making one allocates nothing.
    private static let noWords = [UInt64](repeating: 0, count: wordCount)
    /// 64 slots each, the lowest slot in the lowest bit.
    @usableFromInline
    package internal(set) var words: [UInt64]

    /// How many slots the set holds.
    @usableFromInline
    package internal(set) var count = 0

    @usableFromInline
    package init() {
        words = Self.noWords
    }

    @inlinable
    package init(_ slots: some Sequence<KeySlot>) {
        self.init()
        for slot in slots { insert(slot) }
    }

    /// All slots that there are.
    package static let all: SlotSet = {
        var all = SlotSet()
        all.replaceWords { _, _ in .max }
        return all
    }()

    @inlinable
    package var isEmpty: Bool { count == 0 }

    @inlinable
    package func contains(_ slot: KeySlot) -> Bool {
        words[Int(slot.index) / 64] & Self.bit(of: slot) != 0
    }

    /// Adds a slot; returns whether it was new.
    @inlinable
    @discardableResult
    package mutating func insert(_ slot: KeySlot) -> Bool {
        guard !contains(slot) else { return false }
        words[Int(slot.index) / 64] |= Self.bit(of: slot)
        count += 1
        return true
    }

    /// Removes a slot; returns whether it was there.
    @inlinable
    @discardableResult
    package mutating func remove(_ slot: KeySlot) -> Bool {
        guard contains(slot) else { return false }
        words[Int(slot.index) / 64] &= ~Self.bit(of: slot)
        count -= 1
        return true
    }

    package mutating func formUnion(_ other: SlotSet) {
        guard !other.isEmpty else { return }
        replaceWords { index, word in word | other.words[index] }
    }

    /// The slots of this set that are not in `other`.
    package func subtracting(_ other: SlotSet) -> SlotSet {
        var difference = self
        difference.replaceWords { index, word in word & ~other.words[index] }
        return difference
    }

    package func intersection(_ other: SlotSet) -> SlotSet {
        var common = self
        common.replaceWords { index, word in word & other.words[index] }
        return common
    }

    /// Replaces each word by what `body` makes of it and its index.
    package mutating func replaceWords(_ body: (Int, UInt64) -> UInt64) {
        var total = 0
        var span = words.mutableSpan
        for index in span.indices {
            span[index] = body(index, span[index])
            total += span[index].nonzeroBitCount
        }
        count = total
    }

    package func union(_ other: SlotSet) -> SlotSet {
        var union = self
        union.formUnion(other)
        return union
    }

    /// Removes and returns the lowest slot that is not below `bound`, or else the lowest of all.
    package mutating func popFirst(from bound: KeySlot = KeySlot(index: 0)) -> KeySlot? {
        guard count > 0 else { return nil }
        let start = Int(bound.index) / 64
        let upper = words[start] & ~(Self.bit(of: bound) - 1)
        if upper != 0 { return pop(upper.trailingZeroBitCount, of: start) }
        for offset in 1...Self.wordCount {
            let index = (start + offset) % Self.wordCount
            if words[index] != 0 { return pop(words[index].trailingZeroBitCount, of: index) }
        }
        preconditionFailure("a set counts \(count) slots and has none")
    }

    private mutating func pop(_ bit: Int, of index: Int) -> KeySlot {
        words[index] &= ~(1 << UInt64(bit))
        count -= 1
        return KeySlot(index: UInt16(index * 64 + bit))
    }

    /// The indexes of the slots as ascending ranges that do not touch.
    package var ranges: [Range<Int>] {
        var ranges: [Range<Int>] = []
        var start = firstIndex(whereContained: true, from: 0)
        while start < KeySlot.count {
            let end = firstIndex(whereContained: false, from: start)
            ranges.append(start..<end)
            start = firstIndex(whereContained: true, from: end)
        }
        return ranges
    }

    /// The first index from `start` on whose slot is in the set, or is not; the number of all slots if there is none.
    private func firstIndex(whereContained isContained: Bool, from start: Int) -> Int {
        var mask = UInt64.max << UInt64(start % 64)
        for index in start / 64..<Self.wordCount {
            let word = (isContained ? words[index] : ~words[index]) & mask
            if word != 0 { return index * 64 + word.trailingZeroBitCount }
            mask = .max
        }
        return KeySlot.count
    }

    /// The slots in ascending order.
    package var sorted: [KeySlot] {
        var slots: [KeySlot] = []
        slots.reserveCapacity(count)
        for index in words.indices {
            var word = words[index]
            while word != 0 {
                slots.append(KeySlot(index: UInt16(index * 64 + word.trailingZeroBitCount)))
                word &= word - 1
            }
        }
        return slots
    }

    @inlinable
    static func bit(of slot: KeySlot) -> UInt64 { 1 << UInt64(slot.index % 64) }
}

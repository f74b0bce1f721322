/// One of the equal parts of all slots: those whose numbers agree in their lowest bits.
///
/// The slots are divided into 1, 2, 4, 8, 16, 32 or 64 parts. Slots are assigned to shards in the same way, so a part consists of
/// whole shards if there are at least as many shards as parts.
package struct SlotPart: Hashable, Sendable {
    /// How many parts a division has at most.
    package static let maximumCount = 64

    /// All slots.
    package static let all = SlotPart(firstOf: 1)

    /// 1 for all slots, 2 and 3 for the halves, 4 to 7 for the quarters, and so on.
    package let number: UInt8

    /// The part with this ``number``; `nil` when there is none.
    package init?(number: UInt8) {
        guard (1..<2 * Self.maximumCount).contains(Int(number)) else { return nil }
        self.number = number
    }

    /// The first part of a division.
    ///
    /// - Precondition: `count` is a power of two, and ``maximumCount`` at most.
    package init(firstOf count: Int) {
        precondition(
            (1...Self.maximumCount).contains(count) && count.nonzeroBitCount == 1,
            "\(count) parts of all slots")
        number = UInt8(count)
    }

    /// How many parts the division has.
    package var count: Int { 1 << (UInt8.bitWidth - 1 - number.leadingZeroBitCount) }

    /// The position in the division, from 0.
    package var index: Int { Int(number) - count }

    /// The next part of the division; `nil` after the last one.
    package var next: SlotPart? { index + 1 < count ? SlotPart(number: number + 1) : nil }

    package func contains(_ slot: KeySlot) -> Bool { Int(slot.index) & (count - 1) == index }
}

import GridIdentity
import Synchronization

/// A set of slots that many threads ask and one thread changes, without a lock.
///
/// Each slot is atomic by itself; a change of several slots is seen one by one.
final class AtomicSlotSet: Sendable {
    private let words: InlineArray<256, Atomic<UInt64>>
    private let total = Atomic(0)

    init() {
        precondition(KeySlot.count == 256 * 64, "the number of slots and of words do not match")
        words = InlineArray { _ in Atomic(0) }
    }

    /// How many slots the set holds.
    var count: Int { total.load(ordering: .relaxed) }

    @inline(__always)
    func contains(_ slot: KeySlot) -> Bool {
        words[Int(slot.index / 64 % 256)].load(ordering: .acquiring) &>> UInt64(slot.index) & 1 != 0
    }

    /// The slots that are in both sets.
    func intersection(_ slots: SlotSet) -> SlotSet {
        guard !slots.isEmpty else { return slots }
        var common = slots
        common.replaceWords { index, word in word & words[index].load(ordering: .acquiring) }
        return common
    }

    func insert(_ slot: KeySlot) { add(1 << UInt64(slot.index % 64), to: Int(slot.index) / 64) }

    func remove(_ slot: KeySlot) { keep(~(1 << UInt64(slot.index % 64)), in: Int(slot.index) / 64) }

    /// Adds all slots of a set.
    func formUnion(_ slots: SlotSet) {
        for index in 0..<256 { add(slots.words[index], to: index) }
    }

    /// Removes all slots that are not in `slots`.
    func formIntersection(_ slots: SlotSet) {
        for index in 0..<256 { keep(slots.words[index], in: index) }
    }

    func subtract(_ slots: SlotSet) {
        for index in 0..<256 { keep(~slots.words[index], in: index) }
    }

    private func add(_ bits: UInt64, to index: Int) {
        count(words[index].bitwiseOr(bits, ordering: .releasing))
    }

    private func keep(_ bits: UInt64, in index: Int) {
        count(words[index].bitwiseAnd(bits, ordering: .releasing))
    }

    private func count(_ change: (oldValue: UInt64, newValue: UInt64)) {
        guard change.oldValue != change.newValue else { return }
        total.wrappingAdd(
            change.newValue.nonzeroBitCount - change.oldValue.nonzeroBitCount, ordering: .relaxed)
    }
}

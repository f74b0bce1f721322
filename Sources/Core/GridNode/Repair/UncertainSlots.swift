import GridIdentity

/// The slots from which one of two owners has evicted something, taken up a few at a time.
///
/// The digests of such slots differ anyway, so what else differs is found by comparing the versions: a deletion, for example,
/// that one owner missed. Slots in which that is likely do not wait for their turn; see <doc:Replication>.
struct UncertainSlots: Sendable {
    /// After how many checks every slot has had its turn: ten minutes as a rule, and deletions are remembered for longer.
    private static let roundCount = 60

    /// Those that were taken up last.
    private(set) var latest = SlotSet()
    private var lastIndex: UInt16 = 0

    /// Takes up the next ones of `slots`, which ascend, and those of them that are `urgent`.
    mutating func next(of slots: [KeySlot], urgent: SlotSet) -> SlotSet {
        latest = SlotSet(slots).intersection(urgent)
        guard !slots.isEmpty else { return latest }
        let count = (slots.count + Self.roundCount - 1) / Self.roundCount
        let start = slots.firstIndex { $0.index > lastIndex } ?? 0
        for position in start..<start + count {
            let slot = slots[position % slots.count]
            latest.insert(slot)
            lastIndex = slot.index
        }
        return latest
    }
}

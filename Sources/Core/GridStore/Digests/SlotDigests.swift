package import GridIdentity

/// What two owners compare first: one number for each slot, the same at stores that hold the same versions.
package struct SlotDigests: Hashable, Sendable {
    private let sums: [UInt64]
    /// The slots from which the store has evicted entries; it does not want peers to send those entries back.
    package let evicting: SlotSet

    package init(sums: [UInt64], evicting: SlotSet) {
        self.sums = sums
        self.evicting = evicting
    }

    /// The digest of a slot; zero when it is empty.
    package subscript(slot: KeySlot) -> UInt64 { sums[Int(slot.index)] }

    /// The subset of `slots` whose digests are not zero.
    package func filled(among slots: SlotSet) -> SlotSet {
        var filled = SlotSet()
        for slot in slots.sorted where self[slot] != 0 { filled.insert(slot) }
        return filled
    }
}

import GridIdentity

extension PlacementTable {
    /// How many slots the member owns, in whatever place of their preference lists.
    ///
    /// - Complexity: O(slots).
    package func slotCount(of memberIndex: UInt16) -> Int {
        count { owns(memberIndex, $0) }
    }

    /// Of how many slots the member is the primary.
    ///
    /// - Complexity: O(slots).
    package func primarySlotCount(of memberIndex: UInt16) -> Int {
        count { primary(of: $0) == memberIndex }
    }

    private func count(where isCounted: (KeySlot) -> Bool) -> Int {
        var count = 0
        for index in 0..<UInt16(KeySlot.count) where isCounted(KeySlot(index: index)) { count += 1 }
        return count
    }

}

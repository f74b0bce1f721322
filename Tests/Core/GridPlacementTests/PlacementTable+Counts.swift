import GridIdentity
import GridPlacement

extension PlacementTable {
    func primarySlotCount(of member: UInt16) -> Int { SlotSet.all.sorted.count { primary(of: $0) == member } }
}

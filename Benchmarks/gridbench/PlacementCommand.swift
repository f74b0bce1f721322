import GridIdentity
import GridPlacement

/// Prints how evenly the slots are placed, and how many move when a member joins.
///
/// It uses 256 virtual nodes and three replicas. Load is the fullest member's slot count over the mean, and
/// movement is the slots that a join moves over the minimum.
struct PlacementCommand {
    func run() {
        print(
            "the greatest load of a member against the mean, and what a join moves against the least possible"
        )
        print(Table.line("members", "primaries", "copies", "moved primaries", "moved copies"))
        for count in [5, 10, 20, 32, 50, 100] {
            let members = (0...count).map { RingMember(id: NodeID(name: "node-\($0)", epoch: 1)) }
            let configuration = PlacementConfiguration()
            let table = PlacementTable(members: Array(members.dropLast()), configuration: configuration)
            let larger = PlacementTable(members: members, configuration: configuration)
            let indexes = (0..<UInt16(count))
            let primaries =
                indexes.map { member in SlotSet.all.sorted.count { table.primary(of: $0) == member } }.max()
                ?? 0
            let copies = indexes.map { table.slots(ownedBy: $0).count }.max() ?? 0
            let moved = Self.movement(from: table, to: larger)
            let (slots, owners) = (KeySlot.count, table.ownerCount)
            print(
                Table.line(
                    "\(count)", Table.decimal(primaries * count * 100 / slots),
                    Table.decimal(copies * count * 100 / (slots * owners)),
                    Table.decimal(moved.primaries * (count + 1) * 100 / slots),
                    Table.decimal(moved.copies * (count + 1) * 100 / (slots * owners))))
        }
    }

    /// How many slots have another primary, and how many copies somebody has to fetch.
    private static func movement(
        from old: PlacementTable, to new: PlacementTable
    ) -> (primaries: Int, copies: Int) {
        let indexes = old.indexes(in: new)
        var moved = (primaries: 0, copies: 0)
        for index in 0..<UInt16(KeySlot.count) {
            let slot = KeySlot(index: index)
            let before = old.owners(of: slot).map { indexes[Int($0)] }
            let after = new.owners(of: slot)
            if before.first != after.first { moved.primaries += 1 }
            moved.copies += after.count { !before.contains($0) }
        }
        return moved
    }
}

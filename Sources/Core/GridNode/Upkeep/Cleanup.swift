import GridIdentity
import GridPlacement
import GridReplication
import GridStore

/// The removal of slots whose owners have confirmed everything that this node holds of them; see ``SlotCleanup``.
///
/// It may end in the middle of a slot. What is left then is an outdated part of a copy, like that of any former owner.
struct Cleanup: Sendable {
    /// After how many entries a step ends.
    private static let entryBudget = 512
    /// How many entries one scan of a piece of the index counts as.
    private static let scanCost = 8

    private var waiting: SlotSet
    private var current: SlotRemoval?

    init(of slots: SlotSet) { waiting = slots }

    var isOver: Bool { current == nil && waiting.isEmpty }

    /// Removes some more entries, and returns their slots.
    mutating func step(at replica: Replica) -> SlotSet {
        var (touched, finished, cost) = (SlotSet(), SlotSet(), 0)
        let ownership = replica.ownership
        while cost < Self.entryBudget,
            var removal = current.take() ?? waiting.popFirst().map({ SlotRemoval(of: $0) })
        {
            let slot = removal.slot
            cost += Self.scanCost
            let isRefused = ownership.table.owners(of: slot).allSatisfy {
                ownership.outboxes[Int($0)]?.hasRefused(slot) == true
            }
            guard !replica.slots.isReliedOn(slot), !isRefused else {
                replica.slots.noteStray(in: slot)
                continue
            }
            cost += removal.step(in: replica.store)
            touched.insert(slot)
            guard removal.isOver else {
                current = removal
                continue
            }
            replica.store.forgetEvictions(in: slot)
            finished.insert(slot)
        }
        if !finished.isEmpty { replica.slots.disposed(of: finished) }
        return touched
    }
}

import GridDeterminism
import GridIdentity
import GridPlacement

/// The sets of slots that a ``Handoff`` acts on when one ownership replaces another.
struct SlotMoves {
    /// What the handoff remembers from one placement to the next.
    struct Memory: Sendable {
        /// The slots that this node owned at any time since nothing was left to be handed off.
        var ownedRecently = SlotSet()
        /// The slots that this node leaves to their other owners while it restarts.
        var omitted = SlotSet()
    }

    let gained: SlotSet
    let lost: SlotSet
    /// The gained slots whose eviction stamps are obsolete.
    ///
    /// A regained slot that was never dropped keeps its stamp: others may still hold a value that an evicted entry replaced.
    let gainedAnew: SlotSet
    /// The gained slots of which no other member can hold entries, so that they are synced at once.
    let heldByNobody: SlotSet
    /// The slots whose entries here any owner may lack, so that they are offered to all owners.
    let strays: SlotSet
    /// The slots whose new owners get this node's entries.
    let offered: SlotSet
    /// The memory for the next placement.
    let memory: Memory

    /// Derives the sets before `new` is published.
    ///
    /// `draining`: the slots of others of which this node holds entries. `filledEarly`: those that it has entries of before its
    /// first placement; `nil` for a later placement.
    init(
        from old: Ownership, to new: Ownership, _ change: OwnershipChange, for restart: Restart?,
        remembering former: Memory, draining: SlotSet, filledEarly: SlotSet?
    ) {
        gained = SlotSet(change.gained)
        lost = old.localSlots.subtracting(new.localSlots)
        gainedAnew = gained.subtracting(former.ownedRecently).subtracting(draining)
        heldByNobody =
            PlantedDefect.prematureSettling.isPlanted
            ? gained : SlotSet(gained.sorted.filter { !change.isHeldElsewhere($0) })

        let ownedRecently = filledEarly ?? former.ownedRecently
        // A leaving member sends slots before its departure changes the placement, and a further change may give them to others.
        let receivedAhead = draining.subtracting(new.localSlots).subtracting(ownedRecently)
        var (omitted, noLongerOmitted) = (former.omitted, SlotSet())
        if !new.hasSameHosts(as: old) {
            // This change may have taken away the owners on which a restart relied.
            noLongerOmitted = former.omitted
            omitted = restart == .ofThisNode ? change.lostSlotsWithOwner : SlotSet()
        }
        strays = receivedAhead.union(noLongerOmitted)
        offered = old.localSlots.union(ownedRecently).union(strays).subtracting(omitted)
        memory = Memory(ownedRecently: ownedRecently.union(strays).union(new.localSlots), omitted: omitted)
    }
}

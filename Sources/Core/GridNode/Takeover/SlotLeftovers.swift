import GridDeterminism
import GridIdentity
import GridReplication

/// What this node keeps that forbids another member to confirm a slot: key locks, ``Vetoes``, and entries of a slot that it does not own.
struct SlotLeftovers {
    let replica: Replica

    var mayExist: Bool {
        replica.slots.isDrainingAny || !replica.locks.isEmpty || Vetoes(replica: replica).mayHaveAny
    }

    func exist(in slot: KeySlot, at now: Instant) -> Bool {
        replica.slots.state(of: slot) == .draining || replica.locks.mayHoldAny(in: slot, at: now)
            || Vetoes(replica: replica).hasVeto(in: slot)
    }

    func slots(among slots: SlotSet, at now: Instant) -> SlotSet {
        mayExist ? SlotSet(slots.sorted.filter { exist(in: $0, at: now) }) : SlotSet()
    }

    /// The slots in which the owner behind `outbox` may lack a change that it cannot get as a changed key, or hold a vetoed value.
    ///
    /// A previous owner that only compares its copy after the handoff does not count. It can add entries that the sender of the
    /// handoff has evicted, and a read may miss those.
    func slots(hidingChangesFrom outbox: Outbox, among slots: SlotSet) -> SlotSet {
        let (ownership, vetoes, owed) = (replica.ownership, Vetoes(replica: replica), outbox.owedSlots)
        let strays = owed.later.sorted.filter { !ownership.ownedBefore($0) }
        let vetoed = vetoes.mayHaveAny ? slots.sorted.filter(vetoes.hasVeto) : []
        return owed.first.union(SlotSet(strays + vetoed)).intersection(slots)
    }
}

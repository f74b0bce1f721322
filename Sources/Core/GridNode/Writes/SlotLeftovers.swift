import GridDeterminism
import GridIdentity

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
}

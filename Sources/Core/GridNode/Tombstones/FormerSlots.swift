import GridDeterminism
import GridIdentity

/// The slots that others have owned for long, and of which this node may still hold copies that it could not hand off.
///
/// A former owner hears of no deletes, and the owners eventually drop their tombstones. So this node must discard its old entries
/// of such a slot before then, or an owner would take a deleted value for a write that it has missed.
struct FormerSlots: Sendable {
    /// Slots that were lost at the same time.
    private struct Cohort: Sendable {
        var slots: SlotSet
        var dueAt: Instant
    }

    private let oldAge: Duration
    /// The cohorts; no slot is in two of them, and none is empty.
    private var cohorts: [Cohort] = []

    /// `oldAge` is half of the grace period; the old entries of a slot are discarded a little later than that.
    init(oldAge: Duration) { self.oldAge = oldAge }

    /// Starts the timer of slots that this node may hold without hearing of their deletes, unless it is already running.
    mutating func doubt(_ slots: SlotSet, at now: Instant) {
        let added = cohorts.reduce(slots) { $0.subtracting($1.slots) }
        if !added.isEmpty { cohorts.append(Cohort(slots: added, dueAt: now + oldAge * 9 / 8)) }
    }

    /// Stops the timer of slots that this node no longer holds, or in which it has caught up.
    mutating func clear(_ slots: SlotSet) {
        for index in cohorts.indices { cohorts[index].slots = cohorts[index].slots.subtracting(slots) }
        cohorts.removeAll(where: \.slots.isEmpty)
    }

    /// Extends the timer of slots that this node has regained, so that it has time to hand them off if it loses them again.
    mutating func postpone(_ slots: SlotSet, at now: Instant) {
        var postponed = Cohort(slots: SlotSet(), dueAt: now + oldAge / 2)
        for cohort in cohorts where cohort.dueAt < postponed.dueAt {
            postponed.slots.formUnion(slots.intersection(cohort.slots))
        }
        guard !postponed.slots.isEmpty else { return }
        clear(postponed.slots)
        cohorts.append(postponed)
    }

    /// The slots whose old copies have to go now, of those that others own; mostly there are none.
    mutating func takeOverdue(owning owned: SlotSet, at now: Instant) -> SlotSet {
        var overdue = SlotSet()
        for cohort in cohorts where cohort.dueAt <= now { overdue.formUnion(cohort.slots.subtracting(owned)) }
        guard !overdue.isEmpty else { return overdue }
        clear(overdue)
        // The newer entries that remain will become old too, so the slots are due again later.
        cohorts.append(Cohort(slots: overdue, dueAt: now + oldAge / 4))
        return overdue
    }
}

import GridDeterminism
import GridIdentity

/// The slots that others have owned for long, and of which this node may still hold copies that it could not hand over.
///
/// Deletions are forgotten after a while. A copy that was still waiting then may have been deleted since, and nobody knows any
/// more: it has to go before an owner takes it for something new.
struct FormerSlots: Sendable {
    /// Slots that were lost at the same time.
    private struct Cohort: Sendable {
        var slots: SlotSet
        var dueAt: Instant
    }

    private let oldAge: Duration
    /// No slot is in two of them, and none is empty.
    private var cohorts: [Cohort] = []

    /// `oldAge` is half of the time for which deletions are remembered; copies go a little later.
    init(oldAge: Duration) { self.oldAge = oldAge }

    /// This node may hold something of these slots, and does not hear of their deletions; the first such call counts for each.
    mutating func doubt(_ slots: SlotSet, at now: Instant) {
        let added = cohorts.reduce(slots) { $0.subtracting($1.slots) }
        if !added.isEmpty { cohorts.append(Cohort(slots: added, dueAt: now + oldAge * 9 / 8)) }
    }

    /// Of these slots the node holds nothing, or has heard what it had missed.
    mutating func clear(_ slots: SlotSet) {
        for index in cohorts.indices { cohorts[index].slots = cohorts[index].slots.subtracting(slots) }
        cohorts.removeAll(where: \.slots.isEmpty)
    }

    /// The node owns these slots again and is catching up: if it loses them once more, it needs time to hand them over.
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
        // What stays grows old, too.
        cohorts.append(Cohort(slots: overdue, dueAt: now + oldAge / 4))
        return overdue
    }
}

import GridDeterminism
import GridIdentity
import GridPlacement
import GridReplication
import GridStore
import GridVersioning

/// What one member has to do when the slots were placed anew.
///
/// Whoever owned a slot hands it over to each new owner. When a member is gone, what it had accepted may have reached
/// some owners only; the owners notice it at the next check.
///
/// The slots may be placed once more before those who were to receive a slot have it. So a member goes on handing
/// over what it owned recently, although it is no owner any more.
struct OwnershipChange {
    private let old: Ownership
    private let new: Ownership
    /// For each member of the new placement its index in the old one, if it was there.
    private let formerIndexes: [UInt16?]
    /// For each member of the old placement its index in the new one, if it is still there.
    private let laterIndexes: [UInt16?]

    init(from old: Ownership, to new: Ownership) {
        self.old = old
        self.new = new
        formerIndexes = new.table.indexes(in: old.table)
        laterIndexes = old.table.indexes(in: new.table)
    }

    /// The slots that this node owns now and did not own before.
    var gained: [KeySlot] { new.localSlots.subtracting(old.localSlots).sorted }

    /// Whether another member may hold entries of a slot that this node gained.
    ///
    /// A node that joins knows nothing of the past: every other member may hold something. Later it is enough to look
    /// at who owned the slot before and is still there.
    func isHeldElsewhere(_ slot: KeySlot) -> Bool {
        guard old.localIndex != nil else { return new.table.members.count > 1 }
        return old.table.owners(of: slot).contains { laterIndexes[Int($0)] != nil }
    }

    /// Some owners of a slot in the old placement as they are known to the new one, and those who own it only there.
    func recipients(_ owners: some Collection<UInt16>, in slot: KeySlot) -> [UInt16] {
        let named = owners.compactMap { laterIndexes[Int($0)] }
        return named + newOwners(of: slot).filter { !named.contains($0) }
    }

    /// Whether a member of the old placement is reached through the same outbox as before.
    func keepsOutbox(of member: Int) -> Bool {
        guard let later = laterIndexes[member] else { return false }
        return new.outboxes[Int(later)] === old.outboxes[member]
    }

    /// Tells the outboxes what their members need from this node, and returns those to be woken.
    ///
    /// The first of the former owners who is still there hands a slot over; the others look afterwards whether they have more.
    /// A node that leaves may run out of time. So it begins with the slots of which no owner stays, and sends nothing more to other leavers.
    ///
    /// `ownedRecently`: slots that this node owned before, or of which it was given something before it had joined, and that may
    /// not have reached those who own them. `strays`: slots of which it was given something without owning them; any owner may lack that.
    func enqueueHandOvers(ownedRecently: SlotSet = SlotSet(), strays: SlotSet = SlotSet()) -> [Outbox] {
        let isLeaving = new.ordering !== new.table
        for (member, outbox) in zip(new.table.members, new.outboxes) where isLeaving && member.weight == 0 {
            outbox?.cancelHandOvers()
        }
        let none = [SlotSet](repeating: SlotSet(), count: new.table.members.count)
        var (first, later) = (none, strays.isEmpty ? none : new.shares(of: strays))
        for slot in old.localSlots.union(ownedRecently).sorted {
            let formerOwners = old.table.owners(of: slot)
            let isFirst =
                formerOwners.first { laterIndexes[Int($0)] != nil } == old.localIndex
                && (!isLeaving || newOwners(of: slot).count == new.table.owners(of: slot).count)
            for owner in new.table.owners(of: slot)
            where owner != new.localIndex && !isFormerOwner(owner, formerOwners) {
                if isFirst { first[Int(owner)].insert(slot) } else { later[Int(owner)].insert(slot) }
            }
        }
        return new.enqueue(first, for: .handOver) + new.enqueue(later, for: .laterHandOver)
    }

    /// The owners of a slot who did not own it before, by their index in the new placement.
    func newOwners(of slot: KeySlot) -> [UInt16] {
        let formerOwners = old.table.owners(of: slot)
        return new.table.owners(of: slot).filter { !isFormerOwner($0, formerOwners) }
    }

    /// Whether a member of the new placement is one of a slot's owners in the old one.
    private func isFormerOwner(_ member: UInt16, _ formerOwners: OwnerList) -> Bool {
        formerIndexes[Int(member)].map(formerOwners.contains) ?? false
    }

    /// Gives the entries that this node carries to whoever has become their owner, itself included.
    ///
    /// Those who owned a slot before send all of it to the new owners, but they may not have received these entries
    /// yet.
    func rerouteCarried(by replica: Replica, at wall: WallTime) -> [Outbox] {
        var woken: [Outbox] = []
        for (member, outbox) in old.outboxes.enumerated() {
            guard let outbox else { continue }
            for (key, slot, form) in keepsOutbox(of: member) ? outbox.carried : outbox.takeCarried() {
                let owners = newOwners(of: slot)
                let stamp = form.metadata.version.timestamp
                // A read repair carries what another member holds, whose stamp this clock may not have seen.
                if owners.contains(where: { $0 == new.localIndex }),
                    stamp <= replica.clock.latest || replica.observe(stamp, at: wall)
                {
                    replica.keepCarried(form, forKey: key)
                }
                woken += owners.compactMap { new.outboxes[Int($0)] }.filter {
                    $0.enqueue(key, in: slot, carryingOn: form) == .wakesFlusher
                }
            }
        }
        return woken
    }
}

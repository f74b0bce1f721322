import GridDeterminism
import GridIdentity
import GridPlacement
import GridReplication
import GridStore
import GridVersioning

/// What one member has to do when the slots were placed anew.
///
/// The former owners of a slot hand it off to each new owner. When a member has failed, the writes that it accepted may have
/// reached only some owners. So the owners that stay compare the slots of which it was the primary.
///
/// The placement may change again before a handoff is complete. So a member goes on handing off the slots that it owned recently,
/// although it is no longer an owner.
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

    /// Translates some `owners` of a slot from the old placement to the new one, and adds the slot's new owners.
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
    /// The first former owner that is still a member hands a slot off, unless another one is in the new owner's zone. The other
    /// former owners compare their copies afterwards. If they are in another zone, or if the node `isLarge`, they wait until
    /// `postponedUntil`, and longer if the new owner says so. A node that leaves may run out of time, so it begins with the slots
    /// of which no owner stays. No member is sent the rest of a slot that it has lost meanwhile.
    ///
    /// `held`: the slots whose new owners get this node's entries. `strays`: slots of which it was given something without owning
    /// them; any owner may lack that. `returnDueAt`: until when a member that restarts is waited for, if that is the change.
    func enqueueHandoffs(
        of held: SlotSet, strays: SlotSet = SlotSet(), isLarge: Bool = false, postponedUntil: Instant = .zero,
        returnDueAt: Instant? = nil
    ) -> [Outbox] {
        let isLeaving = new.ordering !== new.table
        if !new.hasSameHosts(as: old) {
            for case let (outbox?, owned) in zip(new.outboxes, new.shares(of: .all)) {
                outbox.cancelHandoffs(except: owned)
                outbox.limitPostponement(to: postponedUntil)
            }
        }
        let none = [SlotSet](repeating: SlotSet(), count: new.table.members.count)
        var (first, later, isPostponed) = (none, none, none.map { _ in isLarge && !isLeaving })
        for slot in held.sorted {
            let formerOwners = old.table.owners(of: slot)
            let isFirst =
                formerOwners.first { laterIndexes[Int($0)] != nil } == old.localIndex
                && !(isLeaving && keepsAnOwner(slot))
            for owner in new.table.owners(of: slot)
            where owner != new.localIndex && !isFormerOwner(owner, formerOwners) {
                let neighbor = isLeaving ? nil : neighbor(of: owner, among: formerOwners)
                if neighbor.map({ $0 == new.localIndex }) ?? isFirst {
                    first[Int(owner)].insert(slot)
                    continue
                }
                if neighbor != nil, !new.proximity.zone(of: owner).isLocal { isPostponed[Int(owner)] = true }
                later[Int(owner)].insert(slot)
            }
        }
        for case let (member, outbox?) in new.outboxes.enumerated() {
            if isPostponed[member] { outbox.postponeLaterHandoffs(until: postponedUntil) }
            guard let returnDueAt else { continue }
            later[member].formUnion(exchange(&first[member], with: SlotSet()))
            outbox.postponeLaterHandoffs(until: returnDueAt)
        }
        if !strays.isEmpty { later = zip(later, new.shares(of: strays)).map { $0.union($1) } }
        return new.enqueue(first, for: .handoff) + new.enqueue(later, for: .laterHandoff)
    }

    /// The slots that this node loses, and of which another owner stays.
    var lostSlotsWithOwner: SlotSet {
        SlotSet(old.localSlots.subtracting(new.localSlots).sorted.filter(keepsAnOwner))
    }

    private func keepsAnOwner(_ slot: KeySlot) -> Bool {
        newOwners(of: slot).count < new.table.owners(of: slot).count
    }

    /// The first of a slot's former owners that is still there and in the zone of `owner`, if there are zones.
    private func neighbor(of owner: UInt16, among formerOwners: OwnerList) -> UInt16? {
        guard new.proximity.spansZones else { return nil }
        return formerOwners.lazy.compactMap { laterIndexes[Int($0)] }.first {
            new.proximity.zone(of: $0) === new.proximity.zone(of: owner)
        }
    }

    /// Records that the new owners of `slots` may have missed the changes after `stamp`.
    func noteMissed(_ slots: SlotSet, since stamp: HybridTimestamp) {
        var shares = [SlotSet](repeating: SlotSet(), count: new.table.members.count)
        for slot in slots.sorted {
            for owner in newOwners(of: slot) { shares[Int(owner)].insert(slot) }
        }
        for (outbox, share) in zip(new.outboxes, shares) { outbox?.noteMissed(share, since: stamp) }
    }

    /// Extends the missed changes of each owner to the slot's new owners, since a handoff may bring them its outdated values.
    func rerouteMissed() {
        for case let missed? in old.outboxes.map({ $0?.missed }) where !missed.slots.isEmpty {
            noteMissed(missed.slots, since: missed.since)
        }
    }

    /// Drops the records of missed changes for the members that have lost the slot.
    func forgetMissedOfFormerOwners() {
        for case let (member, outbox?) in new.outboxes.enumerated() where !outbox.missed.slots.isEmpty {
            let others = SlotSet.all.subtracting(new.table.slots(ownedBy: UInt16(member)))
            outbox.forgetMissed(others, evenIfWaiting: true)
        }
    }

    /// The members of the old placement that are gone, by their index in it.
    func departed(except leavers: [NodeID] = []) -> [UInt16] {
        old.hosts.filter { laterIndexes[Int($0)] == nil && !leavers.contains(old.table.members[Int($0)].id) }
    }

    /// Whether a member that this node had declared dead is back.
    var hasReturnedMember: Bool {
        zip(new.outboxes, formerIndexes).contains { $1 == nil && $0?.lostAt ?? .zero != .zero }
    }

    /// The slots that this node keeps, and that one of these members of the old placement owned.
    func slots(ownedBy members: [UInt16]) -> SlotSet {
        SlotSet(members.flatMap(old.slots(sharedWith:))).intersection(new.localSlots)
    }

    /// Has the owners that stay compare the slots whose primary has `failed`: each may have changes of it that the others lack.
    func enqueueComparisons(after failed: [UInt16]) -> [Outbox] {
        guard !failed.isEmpty else { return [] }
        var shares = [SlotSet](repeating: SlotSet(), count: new.table.members.count)
        for slot in slots(ownedBy: failed).sorted
        where old.ordering.primary(of: slot).map(failed.contains) == true {
            let formerOwners = old.table.owners(of: slot)
            for owner in new.otherOwners(of: slot) where isFormerOwner(owner, formerOwners) {
                shares[Int(owner)].insert(slot)
            }
        }
        return new.enqueue(shares, for: .doubt)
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

    /// Sends the changes that an owner has yet to confirm to the new owners, too.
    ///
    /// A new owner may have the older value from another member, and the change may be evicted here before the slot is handed
    /// off.
    func rerouteChanges() -> [Outbox] {
        guard !new.hasSameHosts(as: old) else { return [] }
        var woken: [Outbox] = []
        for case let former? in old.outboxes {
            for (key, slot, version) in former.unconfirmedChanges {
                woken += newOwners(of: slot).compactMap { new.outboxes[Int($0)] }.filter {
                    $0 !== former
                        && $0.enqueue(key.span, in: slot, version: version, isRepetition: true)
                            == .wakesFlusher
                }
            }
        }
        return woken
    }

    /// Gives the entries that this node carries to their new owners, which may include this node.
    ///
    /// The former owners send all of a slot to the new owners, but they may not have received these entries yet.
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

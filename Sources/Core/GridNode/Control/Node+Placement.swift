import GridDeterminism
import GridIdentity
import GridLink
import GridMembership
import GridPlacement
import GridReplication
import GridStore
import GridVersioning

/// How the control plane places the slots, and what follows for what this node holds.
extension Node {
    /// After how long a node has what it can get.
    private static var longestSettlingTime: Duration { .seconds(60) }
    private static var maximumAbsenceCount: Int { 1_024 }

    /// Lets the slots be placed anew when the changes that come together have come.
    mutating func placeSoon(onceMemberIs state: MemberState = .alive, at now: Instant) {
        schedule.membersChanged(to: state, in: membership, at: now)
        replica.isPlacementDue = true
    }

    /// Places the slots on the members as they are known now, and publishes the result.
    mutating func place(at now: Moment, into effects: inout NodeEffects) {
        schedule.placed()
        defer { replica.isPlacementDue = false }
        guard membership.isJoined else { return }
        let own = id
        let members = membership.members
        let strangers = membership.findStrangers().map { address in
            NodeID(name: String(address.description.prefix(255)), epoch: 0)
        }
        replica.completeness.absentees = members.filter(\.state.isDead).map(\.id) + strangers
        // A node that others gave up and that stays away for a while owns nothing, and goes on asking the owners.
        let live = members.filter { $0.state.isLive || ($0.id == own && membership.isHeldDown) }
        let leaver = departure == nil && !membership.isStandingBack ? nil : own
        let table = placements.table(of: live.ringMembers(without: leaver), configuration.placement)
        // Until it says good-bye, the others take a node that leaves for the primary that it was.
        let ordering =
            departure == nil || membership.isStandingBack
            ? table : placements.table(of: live.ringMembers(without: nil), configuration.placement)
        let old = replica.ownership
        let new = ownership(table, ordering: ordering, of: live, at: replica.clock.stamp(at: now.wall))
        guard new.table.fingerprint != old.table.fingerprint || new.addresses != old.addresses else { return }
        giveUpOverdueCopies(at: now, into: &effects)
        let change = OwnershipChange(from: old, to: new)
        let gained = change.gained
        for slot in gained {
            replica.store.forgetEvictions(in: slot)
            if change.isHeldElsewhere(slot) { replica.unsettle(slot) }
        }
        // A node that leaves has nobody to ask for its users.
        if let departure, new.table.ownerCount == 0 {
            replica.refuseRequests()
            if !departure.isAnnounced {
                effects.unfinishedHandOvers += old.outboxes.compactMap { $0.flatMap(UnfinishedHandOver.init) }
            }
        }
        let lost = old.localSlots.subtracting(new.localSlots)
        replica.leftovers.formUnion(lost)
        replica.publish(new)
        replica.leftovers.formIntersection(SlotSet.all.subtracting(new.localSlots))
        if !lost.isEmpty, replica.store.isEmpty { replica.leftovers.removeAll() }
        if PlantedDefect.earlyDisposal.isPlanted {
            effects.forgottenSlots = old.localSlots.subtracting(new.localSlots)
            for slot in effects.forgottenSlots.sorted { replica.store.remove(slot: slot) }
        }
        for slot in gained where !change.isHeldElsewhere(slot) || PlantedDefect.prematureSettling.isPlanted {
            replica.settle(slot)
        }
        beginSettling(at: now.instant)
        disposal.cancel()
        giveUpOverdueCopies(at: now, into: &effects)
        checks.ownershipChanged(at: now.instant)
        if horizon.nextRoundAt == nil { horizon.beginRound(among: live.count, at: now.instant) }
        effects.ownership = new
        if old.localIndex == nil { ownedRecently = replica.filledSlots(at: now.wall) }
        effects.wokenOutboxes += change.enqueueHandOvers(ownedRecently: ownedRecently)
        ownedRecently.formUnion(new.localSlots)
        effects.wokenOutboxes += change.rerouteCarried(by: replica)
        links.flush(into: &effects.links)
    }

    /// `live`: the members of the table, in the same order.
    private mutating func ownership(
        _ table: PlacementTable, ordering: PlacementTable, of live: [Member], at stamp: HybridTimestamp
    ) -> Ownership {
        precondition(live.count == table.members.count, "\(live.count) live, \(table.members.count) placed")
        let localIndex = table.index(of: id)
        let old = replica.ownership
        let formerIndexes = table.indexes(in: old.table)
        let boxes = live.indices.map { index -> Outbox? in
            if index == localIndex.map(Int.init) { return nil }
            return outbox(for: live[index], formerly: formerIndexes[index].flatMap { old.outboxes[Int($0)] })
        }
        outboxes = boxes.compactMap { $0 }
        return Ownership(
            table: table, localIndex: localIndex, addresses: live.map(\.address), outboxes: boxes,
            former: old.table, placedAt: stamp, ordering: ordering, capabilities: live.map(\.capabilities))
    }

    private mutating func outbox(for member: Member, formerly known: Outbox?) -> Outbox {
        if let known, known.address == member.address { return known }
        defer { nextOutboxNumber += 1 }
        return Outbox(
            peer: member.id, address: member.address, number: nextOutboxNumber, limits: configuration.outbox,
            lostAt: absences.first { $0.member == member.id }?.since ?? .zero)
    }

    /// Remembers since when an owner gets nothing any more, because it may come back.
    mutating func noteAbsence(of member: NodeID, at now: Moment) {
        guard replica.ownership.table.index(of: member) != nil else { return }
        absences.removeAll { $0.member.hasSameName(as: member) }
        if absences.count == Self.maximumAbsenceCount { absences.removeFirst() }
        absences.append((member, replica.clock.stamp(at: now.wall)))
    }

    /// Asks others about what is not held here, until they have had time to hand over what was missed.
    mutating func unsettleEverything(at now: Moment) {
        guard isReady, replica.ownership.table.members.count > 1 else { return }
        replica.unsettleEverything()
        replica.primacy.doubt(nil, at: replica.clock.stamp(at: now.wall))
        beginSettling(at: now.instant)
    }

    private mutating func beginSettling(at now: Instant) {
        settlingBeganAt = now
        settlingEndsAt = now + configuration.settlingTime
        replica.awaitOffers(until: now + configuration.settlingTime * 3)
        listensAgainAt = nil
    }

    /// Nobody hands anything over any more: what is not held here is held nowhere.
    ///
    /// Whoever is suspected may hold something and be silent only for a while.
    mutating func endSettling(at now: Moment, into effects: inout NodeEffects) {
        var quietSince = replica.latestHandOverAt + configuration.settlingTime
        if membership.members.contains(where: { $0.state == .suspect }) {
            quietSince = max(quietSince, now.instant + configuration.membership.probeInterval)
        }
        guard quietSince <= now.instant else {
            settlingEndsAt = quietSince
            return
        }
        let unheard = unheardSlots(at: now, into: &effects)
        // Who has been asked for a sign of life for long, and is not heard, is asked about each key, and may still hand over.
        let askedSince = max(settlingBeganAt, quietSince)
        let isOver = unheard.isEmpty || now.instant.elapsed(since: askedSince) >= Self.longestSettlingTime
        replica.settleEverything(except: unheard, isOver: isOver)
        guard isOver else {
            settlingEndsAt = now.instant + configuration.membership.probeInterval
            return
        }
        settlingEndsAt = nil
        if !unheard.isEmpty { listensAgainAt = now.instant + Self.longestSettlingTime }
        settledAt = replica.clock.stamp(at: now.wall)
        // What was on its way while the owners changed may have reached some of them only.
        for outbox in outboxes where id < outbox.peer { outbox.markUrgent(.all) }
        // Who stays away for a while, or leaves, has use for what it holds, or none for the memory.
        if !membership.isHeldDown, departure == nil, !outboxes.isEmpty {
            disposal.begin(at: now.instant + configuration.dataPlane.writeTimeout)
        }
    }

    /// Settles the slots whose owners were silent before and are heard now: the way between two members can be blocked for long.
    mutating func settleWhatIsHeard(at now: Moment, into effects: inout NodeEffects) {
        let unheard = unheardSlots(at: now, into: &effects)
        replica.settleEverything(except: unheard)
        listensAgainAt = unheard.isEmpty ? nil : now.instant + Self.longestSettlingTime
    }

    /// The slots with an owner that this node has not heard itself since it began to settle: what that one holds cannot come.
    private mutating func unheardSlots(at now: Moment, into effects: inout NodeEffects) -> SlotSet {
        let ownership = replica.ownership
        let owners = ownership.table.members.indices.filter { index in
            index != ownership.localIndex.map(Int.init) && !ownership.slots(sharedWith: UInt16(index)).isEmpty
        }
        let silent = membership.silentMembers(
            among: owners.map { ownership.table.members[$0].id }, since: settlingBeganAt, at: now.instant,
            into: &membershipEffects)
        perform(at: now, into: &effects)
        return owners.reduce(into: SlotSet()) { slots, index in
            guard silent.contains(ownership.table.members[index].id) else { return }
            slots.formUnion(SlotSet(ownership.slots(sharedWith: UInt16(index))))
        }
    }

    /// Whether there may be entries here of slots that others own.
    var mayHoldStrays: Bool { !outboxes.isEmpty && (!disposal.looksForStrays || replica.holdsStrays) }

    /// Forgets old copies that could not be handed over for so long that they may have been deleted.
    mutating func giveUpOverdueCopies(at now: Moment, into effects: inout NodeEffects) {
        let bound = replica.followClock(at: now) - replica.kinship.oldAge
        reviseFormerSlots(missingSince: bound, at: now)
        let overdue = formerSlots.takeOverdue(owning: replica.ownership.localSlots, at: now.instant)
        guard !overdue.isEmpty, lineage.hasDeletions else { return }
        replica.store.removeAll(in: overdue, stampedBefore: bound)
        effects.overdueSlots.formUnion(overdue)
    }

    /// Notes of which slots this node may hold copies without hearing of their deletions.
    private mutating func reviseFormerSlots(missingSince bound: WallTime, at now: Moment) {
        let ownership = replica.ownership
        let (owned, others) = (ownership.localSlots, SlotSet.all.subtracting(ownership.localSlots))
        // Who owns a slot again only because it is cut off has heard nothing. If that lasts, the lineage tells.
        let missingCount = missing.count(since: bound)
        let isOutnumbered = ownership.table.members.count <= min(missingCount, lineage.recentMemberCount / 2)
        if missingCount == 0 || settlingEndsAt == nil && !isOutnumbered {
            formerSlots.clear(replica.settledSlots(among: owned))
        }
        if !isOutnumbered { formerSlots.postpone(owned, at: now.instant) }
        if mayHoldStrays { formerSlots.doubt(others, at: now.instant) } else { formerSlots.clear(others) }
    }

    /// Forgets what others own, once they have confirmed everything that this node had for them.
    mutating func dispose(at now: Moment, into effects: inout NodeEffects) {
        if disposal.looksForStrays {
            guard replica.takeStrayNote() else {
                return disposal.lookForStrays(at: now.instant + configuration.disposalInterval)
            }
            disposal.begin(at: now.instant)
        }
        let ownership = replica.ownership
        let suspected = replica.leftovers.intersection(.all)
        if let slots = disposal.takeSlotsToOffer(from: replica.store, except: ownership.localSlots, at: now) {
            replica.leftovers.formIntersection(SlotSet.all.subtracting(suspected.subtracting(slots)))
            effects.wokenOutboxes += ownership.offer(slots)
        }
        guard disposal.isDelivered(by: outboxes, at: now.instant) else { return }
        ownedRecently = ownership.localSlots
        let removed = disposal.removeSome(
            from: replica.store, at: now.instant, lookingAgainAfter: configuration.disposalInterval)
        replica.leftovers.formIntersection(SlotSet.all.subtracting(removed))
        effects.forgottenSlots.formUnion(removed)
    }
}

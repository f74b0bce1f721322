import GridDeterminism
import GridIdentity
import GridMembership
import GridPlacement
import GridReplication
import GridStore
import GridVersioning

/// Moves slots through the ``SlotTable`` after a placement: those that this node gains until it has them, and those that it loses
/// until their owners do.
struct Handoff: Sendable {
    private enum Phase: Hashable, Sendable {
        case idle
        /// This node waits, because other members may still hand slots off to it.
        case settling(until: Instant)
        /// The wait has ended while some owners were silent; they are asked again later, since a link can be down for long.
        case listening(againAt: Instant)
    }

    /// How long other former owners delay their handoff of a slot, after a placement or after the new owner has asked them to.
    static let postponement = Duration.seconds(3)
    /// How long the handoff to the interim owners of a restarting member's slots is delayed; less than ``longestSettlingTime``.
    static let restartTime = Duration.seconds(30)
    /// How long a node waits at most for silent members before it considers its handoff over.
    private static let longestSettlingTime = Duration.seconds(60)

    /// When the node last became an owner, or began to ask others again.
    private(set) var beganAt = Instant.zero
    /// When the node's latest wait for handoffs ended.
    private(set) var settledAt = HybridTimestamp.zero

    private let replica: Replica
    private let configuration: NodeConfiguration
    private var phase = Phase.idle
    private var slotCleanup: SlotCleanup
    /// Until when the cleanup waits, because a leaving member may be sending slots that this node does not own yet.
    private var straysAreKeptUntil = Instant.zero
    private var rebalance = Rebalance()
    private var hasDiscardedAll = false
    private var poll = HandoffPoll(.none, at: .zero)
    private var rollCall = RollCall(dueAt: .distantFuture)
    private var memory = SlotMoves.Memory()

    init(replica: Replica, configuration: NodeConfiguration) {
        self.replica = replica
        self.configuration = configuration
        slotCleanup = SlotCleanup(upkeep: replica.upkeep)
    }

    var nextDeadline: Instant {
        min(phaseEndsAt, rollCall.dueAt, poll.dueAt, slotCleanup.continuesAt ?? .distantFuture)
    }

    var isSettling: Bool { if case .settling = phase { true } else { false } }

    /// Whether there may be entries here of slots that others own, if there are others.
    var mayHoldStrays: Bool { !slotCleanup.looksForStrays || replica.slots.holdsStrays }

    /// The slots in which that may be so, among those of others.
    func strays(among others: SlotSet) -> SlotSet {
        guard slotCleanup.looksForStrays else { return others }
        return replica.slots.holdsStrays ? others.intersection(replica.slots.drainingSlots) : SlotSet()
    }

    /// Publishes a new ownership, and hands the new owners what they need from this node.
    ///
    /// A node that `hasLeft` hands off no more slots: it no longer receives their changes, so its copies may be outdated.
    mutating func publish(
        _ new: Ownership, hasLeft: Bool, for restart: Restart? = nil, merging merge: ClusterMerge? = nil,
        at now: Moment,
        into effects: inout NodeEffects
    ) {
        let old = replica.ownership
        let haveHostsChanged = !new.hasSameHosts(as: old)
        if haveHostsChanged { slotCleanup.cancel() }
        let change = OwnershipChange(from: old, to: new)
        let moves = SlotMoves(
            from: old, to: new, change, for: restart, remembering: memory,
            draining: replica.slots.drainingSlots,
            filledEarly: old.localIndex == nil ? slotsFilled(before: new, at: now.wall) : nil)
        memory = moves.memory
        let synced = replica.slots.synced(among: .all)
        let wasHandingOff = old.outboxes.contains { $0?.isHandingOff == true }
        for slot in moves.gainedAnew.sorted { replica.store.forgetEvictions(in: slot) }
        let leavers = old.nodes(old.others).filter { replica.completeness.haveLeft([$0]) }
        let left = change.departed().filter { leavers.contains(old.table.members[Int($0)].id) }
        replica.recentLeaves.note(change.slots(ownedBy: left), at: new.placedAt.wall)
        let failed = change.departed(except: leavers)
        if haveHostsChanged { rebalance.note(change, failed: failed, isHandingOff: wasHandingOff, at: now) }
        // The vetoes must exist first, because data planes use the new ownership as soon as it is published. Without a veto, a
        // replica query would accept a returned member's value whose replacement this node has evicted.
        change.rerouteMissed()
        if !hasLeft, let since = rebalance.missedSince {
            let mayVeto = rebalance.slotsWithVeto(synced, under: old, replica)
            change.noteMissed(moves.offered.intersection(mayVeto), since: since)
        }
        if let merge { adopt(new, after: merge, at: now) } else { replica.publish(new) }
        if !moves.lost.isEmpty, replica.store.isEmpty { replica.slots.disposed(of: .all) }
        if PlantedDefect.earlyCleanup.isPlanted {
            effects.forgottenSlots = moves.lost
            replica.store.removeAll(in: moves.lost)
        }
        if merge == nil { replica.slots.settle(moves.heldByNobody) }
        // Members learn of a death at different times, so a handoff may be complete before this node has the placement. It has to
        // count, because no poll ends the wait while a member is dead.
        replica.slots.settle(
            replica.slots.takeReceivedEarly(placedAs: new.table.fingerprint, at: now.instant)
                .intersection(moves.gained))
        if haveHostsChanged { beginSettling(at: now.instant) }
        effects.ownership = new
        change.forgetMissedOfFormerOwners()
        if !hasLeft {
            effects.wokenOutboxes += change.enqueueHandoffs(
                of: moves.offered, strays: moves.strays, isLarge: isLarge,
                postponedUntil: now.instant + Self.postponement,
                returnDueAt: restart == .ofPeer ? now.instant + Self.restartTime : nil)
            effects.wokenOutboxes += change.enqueueComparisons(after: failed)
        }
        let regained = replica.slots.lapsedSlots.intersection(moves.gained)
        if !regained.isEmpty { effects.wokenOutboxes += new.enqueue(new.shares(of: regained), for: .doubt) }
        // This must follow the publication, because writes go on entering the former outboxes until then.
        effects.wokenOutboxes += change.rerouteChanges() + change.rerouteCarried(by: replica, at: now.wall)
        if new.hosts.count > 1, exchange(&hasDiscardedAll, with: false) { unsettleEverything(at: now) }
        poll = HandoffPoll(new, at: now.instant)
    }

    /// Publishes an ownership under which all slots are syncing, except those that the other side has handed off already.
    private mutating func adopt(_ new: Ownership, after merge: ClusterMerge, at now: Moment) {
        let received = replica.slots.takeReceivedEarly(placedAs: new.table.fingerprint, at: now.instant)
        // Data planes use the ownership at once, and must not trust a miss under it.
        replica.slots.unsettle(.all)
        if merge == .onSmallerSide { replica.slots.restartCatchUp() }
        replica.publish(new)
        unsettleEverything(at: now)
        replica.slots.settle(received)
    }

    /// Returns all slots to syncing, so that a miss asks other members until they have had time to send what this node missed.
    mutating func unsettleEverything(at now: Moment) {
        guard replica.ownership.localIndex != nil, replica.ownership.table.members.count > 1 else { return }
        replica.slots.unsettle(.all)
        poll.awaitAgain()
        rebalance.suspectEverything()
        replica.primaryState.doubt(nil, at: replica.clock.stamp(at: now.wall))
        beginSettling(at: now.instant)
    }

    /// Discards all entries; all slots return to syncing, now or as soon as there are other members again.
    mutating func beginAnew(at now: Moment, into effects: inout NodeEffects) {
        unsettleEverything(at: now)
        let marks = replica.historyCheck.marks
        replica.historyCheck.suspend { replica.store.removeAll() }
        replica.historyCheck.marks = marks
        replica.nearCache.removeAll()
        replica.changeWatch.note(.everything)
        for case let outbox? in replica.ownership.outboxes
        where outbox.dropCarried(stampedBefore: .maximum) == .wakesFlusher {
            effects.wokenOutboxes.append(outbox)
        }
        hasDiscardedAll = true
    }

    /// The members to be asked now whether they have handed everything off; a roll call has just `called` some.
    mutating func membersToAsk(called: [NodeID], at now: Instant) -> [NodeAddress] {
        if poll.dueAt <= now, !isSettling || isSynced { poll.stop() }
        guard poll.dueAt == .distantFuture, !called.isEmpty, !isSynced else { return poll.takeDue(at: now) }
        let ownership = replica.ownership
        return called.compactMap(ownership.table.index).filter(poll.awaits).map {
            ownership.addresses[Int($0)]
        }
    }

    /// Whether a member has confirmed everything that this node had to hand off to it under that placement.
    func isDelivered(to member: NodeID, placedAs placement: UInt64) -> Bool {
        poll.isDelivered(to: member, placedAs: placement)
    }

    /// Notes that a member has finished its handoff to this node; all slots are synced once every member has.
    mutating func noteDelivery(by member: NodeID, placedAs placement: UInt64, knowingEverybody: Bool) {
        if poll.noteDelivery(by: member, placedAs: placement, isFinal: knowingEverybody && knowsEverybody) {
            replica.slots.settleEverything()
        }
    }

    /// Whether the placement is current and no member or seed is missing, so that no unknown handoff can follow.
    var knowsEverybody: Bool { !replica.isPlacementDue && replica.completeness.absentees.isEmpty }

    /// The members that this node must have heard from since ``beganAt``; `nil` unless it is time to check that.
    ///
    /// They are the other owners of its slots, and the former owners of the slots that are syncing.
    ///
    /// The wait goes on while handoff traffic arrives, or while a member is suspected: it may hold entries and be silent only
    /// briefly.
    mutating func ownersToHear(in membership: borrowing Membership, at now: Instant) -> [NodeID]? {
        if isSettling, phaseEndsAt <= now {
            let isAnySuspected = membership.members.contains { $0.state == .suspect }
            let end = max(quietAt, isAnySuspected ? now + configuration.membership.probeInterval : .zero)
            if end > now { phase = .settling(until: end) }
        }
        if rollCall.dueAt <= now, isSynced { rollCall.stop() }
        guard min(phaseEndsAt, rollCall.dueAt) <= now else { return nil }
        let ownership = replica.ownership
        var isNeeded = ownership.addresses.map { _ in false }
        for slot in syncingSlots {
            for member in ownership.predecessors(in: slot) { isNeeded[Int(member)] = true }
        }
        return ownership.nodes(
            ownership.others.filter { isNeeded[Int($0)] || !ownership.slots(sharedWith: $0).isEmpty })
    }

    /// Marks the slots as synced once handoff traffic has stopped, except those that a `silent` or awaited member may hold.
    ///
    /// The cleanup then begins, unless the node `keepsStrays`. A node that is held down expects to get its slots back, and one
    /// that leaves does not need the memory.
    mutating func settle(despite silent: [NodeID], keepsStrays: Bool, at now: Moment) {
        let nextCall = now.instant + configuration.membership.probeInterval
        if rollCall.note(silent: silent, callingAgainAt: nextCall), !isSynced {
            // A silent member has been heard again. The wait restarts, because its data connections recover later than its
            // probes.
            replica.slots.expectHandoff(at: now.instant)
            phase = .settling(until: quietAt)
        }
        guard phaseEndsAt <= now.instant else { return }
        let ownership = replica.ownership
        let awaited = awaitedSlots
        let unheard = slots(heldBy: silent.compactMap(ownership.table.index)).union(awaited)
        // After a long silence of a member the wait is over, but its slots keep syncing: misses still ask it, and it may still
        // hand off.
        let isOver =
            !isSettling || unheard.isEmpty
            || now.instant.elapsed(since: max(beganAt, quietAt)) >= Self.longestSettlingTime
        replica.slots.settleEverything(except: unheard)
        guard isOver else { return phase = .settling(until: nextCall) }
        rollCall.stop()
        // A member reports its delivery only when it is asked.
        let pause = awaited.isEmpty ? Self.longestSettlingTime : configuration.settlingTime
        defer { phase = unheard.isEmpty ? .idle : .listening(againAt: now.instant + pause) }
        guard isSettling else { return }
        settledAt = replica.clock.stamp(at: now.wall)
        let suspected = rebalance.takeSuspected()
        for case let outbox? in ownership.outboxes.dropFirst(Int(ownership.localIndex ?? 0)) {
            _ = outbox.enqueue(suspected, for: .suspicion)
        }
        if !keepsStrays, !ownership.others.isEmpty {
            slotCleanup.begin(at: now.instant + configuration.dataPlane.writeTimeout)
        }
    }

    /// Postpones the cleanup, because a leaving member is sending slots that this node will own only when it has gone.
    mutating func keepStrays(until end: Instant) {
        straysAreKeptUntil = end
        if let due = slotCleanup.continuesAt { slotCleanup.begin(at: max(due, end)) }
    }

    /// Begins the cleanup without waiting for handoff traffic to stop, if the node is so full that it is about to refuse writes.
    mutating func hurryCleanup(at now: Instant) {
        let admission = Admission(of: replica.store)
        guard admission.isSelective, admission.isNearlyFull(.zero), slotCleanup.continuesAt == nil,
            !replica.slots.drainingSlots.isEmpty, !replica.ownership.others.isEmpty
        else { return }
        slotCleanup.begin(at: max(now + configuration.dataPlane.writeTimeout, straysAreKeptUntil))
    }

    /// Advances the cleanup, which drops the slots of other members once those have confirmed everything that this node had for
    /// them.
    mutating func dispose(through outboxes: [Outbox], at now: Moment, into effects: inout NodeEffects) {
        guard let due = slotCleanup.continuesAt, due <= now.instant else { return }
        if slotCleanup.looksForStrays {
            guard replica.slots.takeStrayNote() else {
                return slotCleanup.lookForStrays(at: now.instant + configuration.cleanupInterval)
            }
            slotCleanup.begin(at: now.instant)
        }
        guard !slotCleanup.awaitsHandoff(through: outboxes, at: now.instant) else { return }
        let ownership = replica.ownership
        let suspected = replica.slots.drainingSlots
        // The offer covers all strays so far. If their flag stayed set, `FormerSlots` would treat slots that were dropped as
        // overdue.
        if !slotCleanup.hasOffered { _ = replica.slots.takeStrayNote() }
        if let slots = slotCleanup.takeSlotsToOffer(
            from: replica.store, except: ownership.localSlots, at: now)
        {
            replica.slots.disposed(of: suspected.subtracting(slots))
            replica.slots.forgetReliance()
            effects.wokenOutboxes += ownership.enqueue(ownership.shares(of: slots), for: .doubt)
        }
        guard slotCleanup.isDelivered(by: outboxes, at: now.instant) else { return }
        memory.ownedRecently = ownership.localSlots
        replica.slots.endLapse(of: ownership.localSlots)
        slotCleanup.remove(at: now.instant, lookingAgainAfter: configuration.cleanupInterval)
    }

    func checkInvariants() {
        precondition(beganAt <= phaseEndsAt, "settling ends before it begins")
        precondition(
            replica.ownership.localSlots.subtracting(memory.ownedRecently).isEmpty,
            "a slot would not be handed over"
        )
    }

    private var phaseEndsAt: Instant {
        switch phase {
        case .idle: .distantFuture
        case .settling(let end), .listening(let end): end
        }
    }

    /// Whether it would take more than a second to send all that this node holds.
    private var isLarge: Bool {
        let (statistics, plane) = (replica.store.statistics, configuration.dataPlane)
        return statistics.arenaByteCount > plane.handoffBytesPerSecond
            || statistics.liveEntryCount > plane.handoffEntriesPerSecond
    }

    /// The slots in which this node has entries before its `first` placement; none if it is alone, or has too many to tell quickly.
    private func slotsFilled(before first: Ownership, at wall: WallTime) -> SlotSet {
        if PlantedDefect.keptEarlyEntries.isPlanted { return SlotSet() }
        if PlantedDefect.eagerJoiner.isPlanted { return first.localSlots }
        guard first.table.members.count > 1, replica.store.prepareDigests(entryBudget: 100_000, at: wall)
        else { return SlotSet() }
        return replica.store.digests(asOf: WallTime(milliseconds: 0)).filled(among: .all)
    }

    private var isSynced: Bool { replica.slots.syncedCount == replica.slots.ownedCount }

    private var syncingSlots: [KeySlot] {
        replica.slots.owned.intersection(.all).subtracting(replica.slots.synced(among: .all)).sorted
    }

    /// The slots that have not come, and of which a former or present owner has yet to say that it has sent everything.
    private var awaitedSlots: SlotSet {
        let ownership = replica.ownership
        return SlotSet(
            syncingSlots.filter { slot in
                !replica.slots.hasReceived(slot)
                    && (ownership.predecessors(in: slot) + ownership.otherOwners(of: slot)).contains(
                        where: poll.awaits)
            })
    }

    /// The slots of this node that these members own too, or that only they can hand off.
    private func slots(heldBy members: [UInt16]) -> SlotSet {
        guard !members.isEmpty else { return SlotSet() }
        let ownership = replica.ownership
        let inherited = syncingSlots.filter { slot in
            let predecessors = ownership.predecessors(in: slot)
            return !predecessors.isEmpty && predecessors.allSatisfy(members.contains)
        }
        return SlotSet(inherited + members.flatMap(ownership.slots(sharedWith:)))
    }

    /// When the handoff traffic will have been silent for the settling time.
    private var quietAt: Instant { replica.slots.latestHandoffAt + configuration.settlingTime }

    /// Begins the wait for handoffs.
    ///
    /// For three settling times the store drops only tombstones that are older than five grace periods: former owners have yet to
    /// offer what they hold, and a node that started apart from the cluster may bring writes from before the horizon.
    private mutating func beginSettling(at now: Instant) {
        (beganAt, phase) = (now, .settling(until: now + configuration.settlingTime))
        // The roll call begins early, so that a member which answers the first call still has time to hand off.
        rollCall = RollCall(dueAt: now + configuration.settlingTime / 2)
        replica.awaitOffers(until: now + configuration.settlingTime * 3)
    }
}

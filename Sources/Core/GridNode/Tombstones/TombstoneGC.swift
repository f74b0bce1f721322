import GridDeterminism
import GridIdentity
import GridLink
import GridMembership
import GridPlacement
import GridReplication
import GridStore
import GridVersioning
import GridWire

/// Decides when tombstones may be dropped, and discards the entries whose tombstones other members may have dropped.
///
/// A tombstone is dropped early by a ``HorizonAgreement``, or after its grace period unless ``TombstoneRetention`` keeps it. Old
/// entries are discarded when the ``PartitionHistory`` shows that this node was cut off for too long, or when ``FormerSlots``
/// shows that it could not hand them off. See <doc:Tombstones>.
struct TombstoneGC: Sendable {
    /// For how long after a placement the rounds of the ``HorizonAgreement`` may be short.
    private static let hurriedTime = Duration.seconds(40)

    /// How often the node gave up old entries, because it had been apart from others for longer than deletions are remembered.
    private(set) var separationCount: UInt64 = 0

    private let replica: Replica
    private let isRepaired: Bool
    private var partitionHistory = PartitionHistory()
    /// How much time the monotonic clock had missed when this node last added a generation.
    private var skippedTime = Duration.zero
    private var missing: MissingMembers
    private var horizon: HorizonAgreement
    private var retention = TombstoneRetention()
    private var checks = CheckHistory()
    private var formerSlots: FormerSlots

    init(replica: Replica, configuration: NodeConfiguration) {
        self.replica = replica
        isRepaired = configuration.checkInterval != nil
        horizon = HorizonAgreement(comparingTime: configuration.comparingTime)
        missing = MissingMembers(gracePeriod: replica.store.configuration.tombstoneGracePeriod)
        formerSlots = FormerSlots(oldAge: replica.historyCheck.oldAge)
    }

    var nextDeadline: Instant { horizon.nextRoundAt ?? .distantFuture }

    /// A hash of the partition history, which is sent with all gossip so that members notice when their histories differ.
    var summary: UInt32 { partitionHistory.summary }

    /// Another member has come or gone.
    mutating func note(_ change: MemberChange, at wall: WallTime) { missing.note(change, at: wall) }

    /// The process of that name which has failed and is still waited for.
    func missingMember(named name: String) -> NodeID? { missing.member(named: name) }

    /// The latest of the failed processes that tombstones are kept for.
    func missingMembers(at wall: WallTime) -> [NodeID] { missing.latest(at: wall).map(\.member) }

    mutating func ownershipChanged(to ownership: Ownership, at now: Instant) {
        if horizon.nextRoundAt == nil { horizon.beginRound(among: ownership.table.members.count, at: now) }
    }

    func checkInvariants() {
        precondition(
            replica.historyCheck.marks == partitionHistory.recentMarks,
            "the data planes go by another lineage")
    }

    // MARK: The horizon

    /// Runs one round: drops the tombstones up to the last agreed horizon, and reports up to when this node's writes are
    /// delivered.
    mutating func reachedDeadline(
        during handoff: borrowing Handoff, outboxes: [Outbox], through links: inout LinkTable, at now: Moment,
        into effects: inout NodeEffects
    ) {
        guard nextDeadline <= now.instant else { return }
        let ownership = replica.ownership
        let placement = ownership.table.fingerprint
        horizon.beginRound(among: ownership.table.members.count, at: now.instant)
        if !partitionHistory.hasDeletions { partitionHistory.hasDeletions = replica.store.hasHeldDeletions }
        giveUpOverdueCopies(during: handoff, outboxes: outboxes, at: now, into: &effects)
        if isRepaired {
            let due = retention.review(outboxes, of: replica, at: replica.followClock(at: now))
            effects.wokenOutboxes += due.filter { $0.requestCheck() == .wakesFlusher }
        }
        let agreed = horizon.takeHeard(placedAs: placement)
        missing.removeAll { [replica] in replica.forgotten.contains($0) }
        // A missing member may return with deleted values, so no horizon applies while there is one.
        guard let local = ownership.localIndex, replica.completeness.absentees.isEmpty,
            missing.latest(at: now.wall).isEmpty, !replica.isPlacementDue
        else { return }
        if let agreed {
            replica.store.forgetDeletions(upTo: agreed)
            retention.noteAgreement(upTo: agreed)
        }
        guard !handoff.isSettling, outboxes.isEmpty || !handoff.mayHoldStrays,
            var progress = Watermarks(replica: replica).progress(at: now.wall)
        else { return }
        // Checks begin only after the handoff, so its end counts as the time of the placement.
        progress.placedAt = ownership.isGuest ? .zero : max(progress.placedAt, handoff.settledAt)
        if isRepaired {
            progress.comparedSince = checks.review(ownership, of: replica, at: now.wall)
            // Other members finish their handoffs at about the same time, and a check before that would not count.
            let start = progress.placedAt.wall + HorizonAgreement.checkMargin * 2
            let due = start <= now.wall ? checks.outboxes(checkedBefore: start) : []
            effects.wokenOutboxes += due.filter { $0.requestCheck() == .wakesFlusher }
            if now.wall < start + Self.hurriedTime { horizon.hurry(placedAs: placement, at: now.instant) }
        }
        guard local != 0 else {
            if let stamp = horizon.receive(progress, from: 0, of: ownership.table.members.count) {
                horizon.hear(stamp, placedAs: placement)
            }
            return
        }
        _ = links.send(
            kind: Node.MessageKind.progress, to: ownership.addresses[0], expectsAnswer: false,
            at: now.instant,
            into: &effects.links
        ) { $0.write(progress) }
    }

    /// Takes a member's report, if this node is the first of the placement, and answers with the horizon once that is known.
    mutating func receiveProgress(
        _ progress: HorizonAgreement.Progress, on link: LinkID, through links: inout LinkTable
    ) {
        let table = replica.ownership.table
        guard replica.ownership.localIndex == 0, progress.placement == table.fingerprint,
            let member = links.peer(of: link).flatMap(table.index(of:)),
            let stamp = horizon.receive(progress, from: Int(member), of: table.members.count)
        else { return }
        _ = links.answer(kind: Node.MessageKind.horizon, on: link) {
            $0.write(progress.placement)
            $0.write(stamp.packed)
        }
    }

    /// Takes a horizon; it counts only from the first member of the placement, which has all reports.
    mutating func receiveHorizon(_ reader: inout WireReader, from sender: NodeID?) throws(WireError) {
        let (placement, stamp) = (try reader.readUInt64(), HybridTimestamp(packed: try reader.readUInt64()))
        if sender == replica.ownership.table.members.first?.id { horizon.hear(stamp, placedAs: placement) }
    }

    // MARK: The partition history

    /// Advances the hybrid clock to the wall clock, and adds a generation if a period has begun; only after the node has joined.
    mutating func followClock(in membership: borrowing Membership, at now: Moment) {
        guard membership.isJoined else { return }
        let (wall, period) = (replica.followClock(at: now), replica.historyCheck.period)
        guard !partitionHistory.isUpToDate(at: wall, period: period) else { return }
        // After a suspend, the stamps of messages that have waited can lead the clock through the periods that the node has missed.
        let skipped = replica.time.continuousTime(at: now.instant).elapsed(since: now.instant)
        let hasSlept = skipped - exchange(&skippedTime, with: skipped) > period / 2
        // After a suspend, or while it is held down, the node does not know which members are present, so it counts none.
        let memberCount =
            hasSlept || membership.isHeldDown
            ? 0 : membership.members.count { $0.state == .alive && !$0.wantsNoSlots }
        partitionHistory.advance(
            to: wall, period: period, memberCount: memberCount, view: replica.ownership.table.fingerprint)
        replica.historyCheck.marks = partitionHistory.recentMarks
    }

    /// Sends this node's partition history and its missing members to a member whose history differs.
    func tellPartitionHistory(isAnswer: Bool, on link: LinkID, through links: inout LinkTable, at now: Moment)
    {
        let (partitionHistory, losses) = (partitionHistory, missing.latest(at: now.wall))
        _ = links.answer(kind: Node.MessageKind.partitionHistory, on: link) {
            $0.write(UInt8(isAnswer ? 1 : 0))
            $0.write(partitionHistory)
            $0.write(losses)
        }
    }

    /// Takes the partition history of a member if it prevails, and otherwise answers with the one that does.
    mutating func receivePartitionHistory(
        _ reader: inout WireReader, on link: LinkID, through links: inout LinkTable,
        in membership: borrowing Membership,
        during handoff: inout Handoff, at now: Moment, into effects: inout NodeEffects
    ) throws(WireError) {
        let isAnswer = try reader.readUInt8() == 1
        let (other, losses) = (try reader.readPartitionHistory(), try reader.readLosses())
        followClock(in: membership, at: now)
        guard !other.isAhead(of: now.wall, period: replica.historyCheck.period) else { return }
        catchUp(with: other, in: membership, at: now)
        if other.hasDeletions { partitionHistory.hasDeletions = true }
        guard !partitionHistory.prevails(over: other) else {
            if !isAnswer { tellPartitionHistory(isAnswer: true, on: link, through: &links, at: now) }
            return
        }
        let members = losses.isEmpty ? [] : membership.members
        // The node ignores the loss of a member that it knows and does not consider dead.
        for loss in losses
        where !members.contains(where: { $0.id.hasSameName(as: loss.member) && !$0.state.isDead }) {
            missing.add(loss)
        }
        // This applies before the node has joined too, because members may have handed it slots already.
        if partitionHistory.hasDiverged(from: other, after: replica.historyCheck.oldAge) {
            let wall = membership.isJoined ? replica.followClock(at: now) : now.wall
            giveUpEntries(
                stampedBefore: wall - replica.historyCheck.oldAge, during: &handoff, at: now, into: &effects)
        }
        partitionHistory.adopt(other)
        replica.historyCheck.marks = partitionHistory.recentMarks
    }

    /// Takes a partition history as proof that its latest period has begun.
    ///
    /// After a suspend, the history can arrive before any stamp that confirms the wall clock. Judged by the time from before the
    /// suspend, no entry would be old, and the node would adopt the history and keep all its entries.
    private mutating func catchUp(
        with other: PartitionHistory, in membership: borrowing Membership, at now: Moment
    ) {
        guard membership.isJoined, let latest = other.generations.last else { return }
        let reached = min(latest.beganAt, now.wall)
        guard replica.followClock(at: now) < reached else { return }
        _ = replica.observe(HybridTimestamp(wall: reached, counter: 0), at: now.wall)
        followClock(in: membership, at: now)
    }

    /// Discards the entries from before `bound`, because other members may have deleted them and dropped the tombstones.
    private mutating func giveUpEntries(
        stampedBefore bound: WallTime, during handoff: inout Handoff, at now: Moment,
        into effects: inout NodeEffects
    ) {
        guard let first = partitionHistory.generations.first, first.beganAt < bound,
            !PlantedDefect.keptAfterAbsence.isPlanted
        else { return }
        separationCount += 1
        handoff.unsettleEverything(at: now)
        replica.historyCheck.suspend {
            replica.store.removeAll(in: .all, stampedBefore: bound)
            for case let outbox? in replica.ownership.outboxes
            where outbox.dropCarried(stampedBefore: bound) == .wakesFlusher {
                effects.wokenOutboxes.append(outbox)
            }
        }
    }

    // MARK: Former slots

    /// Forgets old copies that could not be handed off for so long that they may have been deleted.
    mutating func giveUpOverdueCopies(
        during handoff: borrowing Handoff, outboxes: [Outbox], at now: Moment, into effects: inout NodeEffects
    ) {
        let (ownership, bound) = (
            replica.ownership, replica.followClock(at: now) - replica.historyCheck.oldAge
        )
        let (owned, others) = (ownership.localSlots, SlotSet.all.subtracting(ownership.localSlots))
        // The tombstones of others grow old while this machine is suspended, too.
        let time = replica.time.continuousTime(at: now.instant)
        // A node that owns a slot again only because it is cut off has not heard of its deletes, so the slot's timer keeps
        // running. If the partition lasts, the partition history takes over.
        let missingCount = missing.count(since: bound)
        let isOutnumbered = ownership.hosts.count <= min(missingCount, partitionHistory.recentMemberCount / 2)
        if missingCount == 0 || !handoff.isSettling && !isOutnumbered {
            formerSlots.clear(replica.slots.synced(among: owned))
        }
        if !isOutnumbered { formerSlots.postpone(owned, at: time) }
        let doubted = outboxes.isEmpty ? SlotSet() : handoff.strays(among: others)
        formerSlots.clear(others.subtracting(doubted))
        formerSlots.doubt(doubted, at: time)
        let overdue = formerSlots.takeOverdue(owning: owned, at: time)
        guard !overdue.isEmpty, partitionHistory.hasDeletions else { return }
        replica.store.removeAll(in: overdue, stampedBefore: bound)
        effects.overdueSlots.formUnion(overdue)
    }

}

package import GridDeterminism
package import GridIdentity
package import GridLink
package import GridMembership
import GridPlacement
import GridReplication
import GridStore
import GridVersioning
package import GridWire

/// The control plane of one cluster member as a pure state machine: who takes part, and who owns what.
///
/// `Node` performs no input or output, reads no clock and owns its only randomness. The runtime and the simulator
/// drive the same code:
///
///     node.receive(bytes, on: link, at: now, into: &effects)
///     perform(effects)
///     wakeUp(at: node.nextDeadline)
///
/// It publishes what it decides through the ``Replica``, which the data planes share.
package struct Node: ~Copyable, LinkOwner {
    package typealias Effects = NodeEffects

    /// Kinds of frames between control planes.
    enum MessageKind {
        /// The sender's clock in 64 bits and the summary of its partition history in 32, then a message of the membership.
        static let membership: UInt8 = 16
        /// A byte that is 1 for an answer and otherwise 0, a ``PartitionHistory``, and some ``MissingMembers``.
        ///
        /// The missing members are a count, and for each its identity and when it was lost, in milliseconds (64 bits).
        static let partitionHistory: UInt8 = 17
        /// To the first member: the ``HorizonAgreement/Progress`` of the sender.
        static let progress: UInt8 = 18
        /// From the first member: a placement's fingerprint and the horizon under it, in 64 bits each.
        static let horizon: UInt8 = 19
        /// The ``GridStore/FlushFences`` of the sender.
        static let fences: UInt8 = 20
        /// The sender is handing off in order to leave; a byte follows if it restarts.
        static let departure: UInt8 = 21
        /// Asks, with a placement's fingerprint in 64 bits, whether the receiver has handed off all that it has for the sender.
        static let handoffQuestion: UInt8 = 22
        /// The same fingerprint, sent only if the handoff is delivered.
        ///
        /// A member that misses another one adds the byte 1.
        static let handoffAnswer: UInt8 = 23
        /// A ``GridReplication/StampedSetting``.
        static let setting: UInt8 = 24
        /// The ``ForgottenMembers``.
        static let forgotten: UInt8 = 25
        /// Empty, and ignored: the ``AddressCheck`` needs only the handshake.
        static let addressCheck: UInt8 = 26
    }

    /// The time within which all members that can reach each other hear that a member is forgotten.
    private static let forgettingTime = Duration.seconds(30)

    package let configuration: NodeConfiguration
    package let replica: Replica
    package var links: LinkTable
    package private(set) var membership: Membership

    private var membershipEffects = MembershipEffects()
    private var schedule = PlacementSchedule()
    private var placer: Placer
    private var handoff: Handoff
    private var departure: Departure?
    private var checks: CheckSchedule
    private var tombstones: TombstoneGC
    private var fenceGossip = FenceGossip()
    private var settingGossip = SettingGossip()
    private var forgottenGossip = ToldLinks<UInt64>()
    private var refusals = SeedRefusals()
    private var addressCheck = AddressCheck()
    /// The incarnation with which this node last contradicted a rumour about itself.
    private var spokenUpAs: UInt64 = 0
    /// The membership's capability revision when it was last read; a change can tell that a member has left for a restart.
    private var capabilityRevision: UInt64 = 0

    /// Messages that were refused, because the sender's clock is too far ahead.
    package private(set) var refusedMessageCount: UInt64 = 0

    /// Makes a node that has not started.
    ///
    /// `placements` may be shared with other nodes of the process.
    ///
    /// - Precondition: the identity tells peers the settings that the node has.
    package init(
        configuration: NodeConfiguration, replica: Replica, random: SeededRandom,
        placements: PlacementMemory = PlacementMemory()
    ) {
        let settings = SharedSettings(configuration.placement, replica.store.configuration)
        precondition(
            configuration.identity.settings == settings,
            "the node would tell its peers \(configuration.identity.settings), and has \(settings)")
        self.configuration = configuration
        self.replica = replica
        placer = Placer(replica: replica, configuration: configuration, placements: placements)
        handoff = Handoff(replica: replica, configuration: configuration)
        tombstones = TombstoneGC(replica: replica, configuration: configuration)
        checks = CheckSchedule(interval: configuration.checkInterval)
        replica.snapshots.awaitsMembers = configuration.minimumInitialMemberCount > 1
        let identity = configuration.identity
        links = LinkTable(local: identity, lane: .control, configuration: configuration.controlLink)
        membership = Membership(
            local: Member(
                id: identity.node, address: identity.address, zone: configuration.zone,
                weight: max(configuration.weight, 1),
                capabilities: identity.capabilities.union(configuration.weight == 0 ? .ownsNothing : [])),
            configuration: configuration.membership, random: random)
    }

    // MARK: What is known

    /// When ``reachedDeadline(at:into:)`` is due, or `nil` when the node waits for nothing.
    ///
    /// Reading changes nothing; it is mutating because a value of this size is copied as a whole to be borrowed, and
    /// drivers ask after every event. `gridbench simulator` shows it.
    package var nextDeadline: Instant? {
        mutating get {
            var next = min(membership.nextDeadline ?? .distantFuture, links.nextDeadline ?? .distantFuture)
            next = min(next, schedule.dueAt ?? .distantFuture)
            next = min(next, departure?.nextLookAt ?? .distantFuture)
            next = min(next, min(checks.nextRoundAt ?? .distantFuture, addressCheck.dueAt))
            next = min(next, min(handoff.nextDeadline, tombstones.nextDeadline))
            return next == .distantFuture ? nil : next
        }
    }

    /// All known members that are not forgotten, in the order of their identities.
    package var members: [Member] {
        membership.members.filter { [replica] in !replica.forgotten.contains($0.id) }
    }

    /// The node's name and its present epoch, which is above the configured one if a former process had a higher one.
    package var id: NodeID { membership.local.id }

    /// How often the node has contradicted what others said of it.
    package var incarnation: UInt64 { membership.incarnation }

    /// Whether the node takes part in a cluster and knows what it owns.
    package var isReady: Bool { replica.ownership.localIndex != nil }

    /// Whether the node has just started, and its placement lacks a member or a seed that it has heard of.
    package func isFindingMembers(at now: Instant) -> Bool {
        now < membership.founderGraceEndsAt && !handoff.knowsEverybody
    }

    /// Why the node does not become ready, if it has met nobody but seeds that turn it down.
    package var refusal: SeedRefusal? {
        isReady || !membership.isJoined || membership.liveMemberCount > 1 ? nil : refusals.first
    }

    package var addressProblem: AddressProblem? { addressCheck.problem }

    package var unansweredSeeds: [NodeAddress] { membership.unansweredSeeds }

    /// Whether the slots are about to be placed anew: a few milliseconds of work, more with many members.
    package func isPlacementDue(at now: Instant) -> Bool { schedule.dueAt.map { $0 <= now } ?? false }

    /// Whether the node leaves and everybody who could be told has been told.
    package var hasLeft: Bool { membership.hasLeft }

    /// A fingerprint of the live members: equal at nodes that agree.
    package var viewHash: UInt64 { membership.viewHash }

    /// Grows whenever ``viewHash`` changes, and costs nothing to ask for.
    package var viewRevision: UInt64 { membership.viewRevision }

    package var membershipStatistics: MembershipStatistics { membership.statistics }

    package var membershipCondition: MembershipCondition { membership.condition }

    /// How often the node gave up old entries; see ``TombstoneGC``.
    package var separationCount: UInt64 { tombstones.separationCount }

    /// Traps when a component contradicts itself.
    package func checkInvariants() {
        membership.checkInvariants()
        placer.checkInvariants()
        replica.slots.checkInvariants()
        handoff.checkInvariants()
        tombstones.checkInvariants()
    }

    // MARK: Life

    /// Begins to look for the cluster.
    package mutating func start(seeds: [NodeAddress], at now: Moment, into effects: inout NodeEffects) {
        guard configuration.checksAddress else { return join(through: seeds, at: now, into: &effects) }
        addressCheck.begin(holding: seeds, at: now.instant)
    }

    private mutating func joinIfAddressIsChecked(at now: Moment, into effects: inout NodeEffects) {
        replica.program.isAddressWrong = addressCheck.problem != nil
        guard departure == nil, let seeds = addressCheck.releaseSeeds() else { return }
        join(through: seeds, at: now, into: &effects)
    }

    private mutating func join(through seeds: [NodeAddress], at now: Moment, into effects: inout NodeEffects)
    {
        membership.start(seeds: seeds, at: now.instant, into: &membershipEffects)
        perform(at: now, into: &effects)
        // A node that has no seeds and cannot be called has nobody to wait for.
        if membership.isJoined { place(at: now, into: &effects) }
    }

    /// Leaves gracefully: hands this node's slots off to their next owners, and then tells the other members.
    ///
    /// It places the slots as if this node had no weight, and waits until the owners have confirmed everything in the outboxes.
    /// It waits for `timeout` at most, or up to the `limit` while the handoff makes progress. Meanwhile it stays the primary of
    /// its slots, and passes on what peers send. It refuses client requests shortly before it announces its departure.
    ///
    /// A restart hands off only the slots that have no other owner, so the caller makes sure that the other owners are synced.
    package mutating func leave(
        handingOffFor timeout: Duration, upTo limit: Duration = .zero, isRestart: Bool = false,
        at now: Moment, into effects: inout NodeEffects
    ) {
        guard departure == nil else { return }
        replica.slots.advance(by: .beginLeaving)
        departure = Departure(at: now.instant, timeout: timeout, limit: limit, isRestart: isRestart)
        if isRestart { membership.noteRestart(of: id) }
        continueDeparture(at: now, into: &effects)
    }

    /// When a node that leaves will announce that at the latest, as far as is known.
    package var departureDueAt: Instant? { departure?.timesOutAt }

    /// How much of the time for leaving a node has for its handoff; the rest is for telling the others.
    package static func handoffTime(within timeout: Duration) -> Duration {
        max(timeout / 2, timeout - .seconds(1))
    }

    /// Takes the next step of leaving, if it is time for one.
    private mutating func continueDeparture(at now: Moment, into effects: inout NodeEffects) {
        while let step = departure?.nextStep(
            sendingThrough: placer.outboxes, after: replica.directWrites,
            answeredBy: replica.recentWrites.overdueUntil, at: now.instant,
            closeLocks: { [replica] in replica.locks.close(at: now.instant) })
        {
            switch step {
            case .giveNotice:
                let isRestart = departure?.isRestart == true
                for outbox in placer.outboxes {
                    tell(outbox.address, kind: MessageKind.departure, at: now, into: &effects) {
                        if isRestart { $0.write(UInt8(1)) }
                    }
                }
                links.flush(into: &effects.links)
            case .beginHandoff: place(at: now, into: &effects)
            case .refuseRequests: replica.refuseRequests()
            case .resign: replica.resign()
            case .announce(let unfinished):
                replica.slots.advance(by: .announceLeaving)
                effects.unfinishedHandoffs += unfinished
                membership.leave(at: now.instant, into: &membershipEffects)
                perform(at: now, into: &effects)
            }
        }
    }

    /// Makes all members stop waiting for a failed member; see ``ForgottenMembers``.
    package mutating func forget(memberNamed name: String, at now: Moment, into effects: inout NodeEffects)
        -> Forgetting
    {
        let members = membership.members
        let named = members.first { $0.id.name.utf8.elementsEqual(name.utf8) }
        guard named?.state.isLive != true else { return .isLive }
        guard let member = named?.id ?? tombstones.missingMember(named: name) else { return .unknown }
        let wall = replica.followClock(at: now)
        // A new process is told of only some missing members, but its view has all of them.
        let absent = members.filter { ($0.state.isDead || $0.state == .suspect) && !$0.wantsNoSlots }.map(
            \.id)
        let awaited = (absent + tombstones.missingMembers(at: wall).filter { !absent.contains($0) })
            .filter { [replica] in $0 != member && !replica.forgotten.contains($0) }
        noteForgotten([.init(member: member, at: wall, awaited: awaited)], at: now, into: &effects)
        return .done
    }

    private mutating func noteForgotten(
        _ losses: [ForgottenMembers.Loss], at now: Moment, into effects: inout NodeEffects
    ) {
        let added = replica.forgotten.add(losses, at: now.wall)
        guard !added.isEmpty else { return }
        placeSoon(at: now.instant)
        effects.hasForgottenMembers = true
        // A node that has been on the side of such a process may have been given its values.
        let ownership = replica.ownership
        let isTainted = added.contains {
            $0.member == id
                || ownership.table.index(of: $0.member) != nil && $0.at + Self.forgettingTime < now.wall
                    && !$0.mayAwait(id)
        }
        guard isTainted else { return }
        handoff.beginAnew(at: now, into: &effects)
        membership.renew(asEpoch: now.wall.milliseconds, at: now.instant, into: &membershipEffects)
        perform(at: now, into: &effects)
    }

    /// Does what is due; early, late and repeated calls are harmless.
    package mutating func reachedDeadline(at now: Moment, into effects: inout NodeEffects) {
        membership.reachedDeadline(at: now.instant, into: &membershipEffects)
        for lost in links.superviseLinks(at: now.instant, into: &effects.links) {
            linkWasLost(lost, at: now, into: &effects)
        }
        if addressCheck.dueAt <= now.instant {
            addressCheck.reachedDeadline(through: &links, at: now.instant, into: &effects.links)
            joinIfAddressIsChecked(at: now, into: &effects)
        }
        perform(at: now, into: &effects)
        if schedule.isDue(at: now.instant, in: membership, mayWait: placer.mayWait(in: membership)) {
            place(at: now, into: &effects)
        }
        let called = handoff.ownersToHear(in: membership, at: now.instant)
        if let owners = called {
            let silent = membership.silentMembers(
                among: owners, since: handoff.beganAt, at: now.instant, into: &membershipEffects)
            perform(at: now, into: &effects)
            handoff.settle(despite: silent, keepsStrays: membership.isHeldDown || departure != nil, at: now)
        }
        let asked = handoff.membersToAsk(called: called ?? [], at: now.instant)
        for address in asked {
            let placement = replica.ownership.table.fingerprint
            tell(address, kind: MessageKind.handoffQuestion, at: now, into: &effects) { $0.write(placement) }
        }
        if !asked.isEmpty { links.flush(into: &effects.links) }
        handoff.dispose(through: placer.outboxes, at: now, into: &effects)
        if let due = departure?.nextLookAt, due <= now.instant { continueDeparture(at: now, into: &effects) }
        tombstones.reachedDeadline(
            during: handoff, outboxes: placer.outboxes, through: &links, at: now, into: &effects)
        for outbox in checks.takeDue(at: now.instant, from: placer.outboxes, local: id)
        where outbox.requestCheck() == .wakesFlusher {
            effects.wokenOutboxes.append(outbox)
        }
    }

    // MARK: Messages of peers

    package mutating func receiveMessage(
        kind: UInt8, _ payload: Span<UInt8>, on link: LinkID, at now: Moment, into effects: inout NodeEffects
    ) throws(WireError) {
        guard !addressCheck.delaysJoin else { return }
        var reader = WireReader(payload)
        switch kind {
        case MessageKind.membership:
            guard let address = links.address(of: link) else { return }
            links.prefer(link)
            let clock = HybridTimestamp(packed: try reader.readUInt64())
            if !replica.observe(clock, at: now.wall) { refusedMessageCount += 1 }
            if try reader.readUInt32() != tombstones.summary {
                tombstones.tellPartitionHistory(isAnswer: false, on: link, through: &links, at: now)
            }
            fenceGossip.exchange(of: replica, on: link, through: &links, at: now)
            settingGossip.tell(replica.settings, on: link, through: &links)
            if replica.forgotten.revision != 0 {
                forgottenGossip.tell(
                    replica.forgotten.revision, kind: MessageKind.forgotten, on: link, through: &links,
                    replica.forgotten.write)
            }
            let message = try reader.readBytes(reader.remainingByteCount)
            try membership.receive(
                message, from: address, speakingAs: links.peer(of: link)?.name, at: now.instant,
                into: &membershipEffects)
            if let (member, roundTrip) = membership.takeMeasurement() {
                let ownership = replica.ownership
                ownership.table.index(of: member).map {
                    ownership.proximity.note(roundTrip: roundTrip, to: $0)
                }
            }
            if let peer = links.peer(of: link), peer != id {
                replica.clusterTime.hear(
                    clock.wall, from: peer.name, peerCount: membership.liveMemberCount - 1,
                    stamped: replica.clock.latest.wall, at: now)
            }
            perform(at: now, into: &effects)
        case MessageKind.partitionHistory:
            try tombstones.receivePartitionHistory(
                &reader, on: link, through: &links, in: membership, during: &handoff, at: now, into: &effects)
        case MessageKind.fences:
            fenceGossip.receive(try reader.readFlushFences(), at: replica, now: now)
        case MessageKind.setting:
            replica.settings.adopt(try reader.readStampedSetting())
        case MessageKind.forgotten:
            noteForgotten(try ForgottenMembers.read(from: &reader), at: now, into: &effects)
        case MessageKind.progress:
            tombstones.receiveProgress(try reader.readProgress(), on: link, through: &links)
        case MessageKind.horizon:
            try tombstones.receiveHorizon(&reader, from: links.peer(of: link))
        case MessageKind.departure:
            handoff.keepStrays(until: now.instant + Departure.noticeInterval * 6)
            guard let leaver = links.peer(of: link) else { return }
            if reader.remainingByteCount > 0 { membership.noteRestart(of: leaver) }
            if placer.noteDeparture(of: leaver), isHandingOff { place(at: now, into: &effects) }
        case MessageKind.handoffQuestion:
            let placement = try reader.readUInt64()
            let knowsEverybody = handoff.knowsEverybody
            guard let peer = links.peer(of: link), handoff.isDelivered(to: peer, placedAs: placement)
            else { return }
            _ = links.answer(kind: MessageKind.handoffAnswer, on: link) {
                $0.write(placement)
                if !knowsEverybody { $0.write(UInt8(1)) }
            }
        case MessageKind.handoffAnswer:
            let placement = try reader.readUInt64()
            guard let peer = links.peer(of: link) else { return }
            handoff.noteDelivery(
                by: peer, placedAs: placement, knowingEverybody: reader.remainingByteCount == 0)
        default:
            // A newer minor version may send kinds that are not known here.
            return
        }
    }

    package mutating func linkWasLost(_ lost: LostLink, at now: Moment, into effects: inout NodeEffects) {
        if addressCheck.take(lost, at: now.instant) { return joinIfAddressIsChecked(at: now, into: &effects) }
        if !isReady { refusals.note(lost) }
        // A member that refuses the handshake is alive, and a timeout or a missing route may be the network's fault. So only a
        // reset counts as a sign that the process is gone.
        membership.hintUnreachable(
            // The address of an accepted connection is only what the peer has claimed, so it has to be one that this node
            // dialled.
            lost.address, wasRefused: lost.reason == .reset && lost.isDialled, at: now.instant,
            into: &membershipEffects)
        perform(at: now, into: &effects)
    }

    /// Reports a refusal that only the transport knows of.
    package mutating func noteRefusal(_ reason: SeedRefusal.Reason, by address: NodeAddress) {
        if !isReady, address != links.local.address { refusals.note(reason, by: address) }
    }

    /// Reports where the host name of a seed was found; nowhere if the search failed.
    package mutating func found(
        _ seed: NodeAddress, at targets: [NodeAddress], now: Moment, into effects: inout NodeEffects
    ) {
        membership.found(seed, at: targets, now: now.instant, into: &membershipEffects)
        perform(at: now, into: &effects)
    }

    /// Replaces the seeds that were discovered, in addition to those given at the start.
    package mutating func use(discoveredSeeds seeds: [NodeAddress], at now: Moment) {
        if membership.use(discoveredSeeds: seeds, at: now.instant), isReady { placeSoon(at: now.instant) }
    }

    /// Compares views with a member that a data plane found to place the slots otherwise.
    package mutating func compareView(
        with dissenter: NodeAddress, at now: Moment, into effects: inout NodeEffects
    ) {
        membership.compareView(with: dissenter, at: now.instant, into: &membershipEffects)
        perform(at: now, into: &effects)
    }

    /// Turns the effects of the membership into messages, and notices when slots have to be placed anew.
    private mutating func perform(at now: Moment, into effects: inout NodeEffects) {
        tombstones.followClock(in: membership, at: now)
        var pending = MembershipEffects()
        swap(&pending, &membershipEffects)
        if membership.incarnation != spokenUpAs {
            // Others took this node for failed, and may have gone on without telling it.
            spokenUpAs = membership.incarnation
            handoff.unsettleEverything(at: now)
        }
        pending.drain { effect in
            switch effect {
            case .send(let message, let address):
                let (clock, summary) = (replica.time.announcement(at: now), tombstones.summary)
                if membership.isCalling(address) { links.skipBackoff(of: address) }
                // A message that cannot be sent is lost, as any other may be.
                _ = links.send(
                    kind: MessageKind.membership, to: address,
                    expectsAnswer: MembershipMessage.expectsAnswer(message.span), at: now.instant,
                    into: &effects.links
                ) { writer in
                    writer.write(clock.packed)
                    writer.write(summary)
                    writer.writeBytes(message.span)
                }
            case .distrust(let address):
                links.distrust(address)
            case .lookUp(let seed):
                effects.lookUps.append(seed)
            case .changed(let change):
                effects.changes.append(change)
                draw(consequencesOf: change, at: now, into: &effects)
            }
        }
        swap(&pending, &membershipEffects)
        effects.viewRevision = viewRevision
        let hasLearned =
            exchange(&capabilityRevision, with: membership.capabilityRevision) != capabilityRevision
        if !isReady || hasLearned, membership.isJoined, refusal == nil { placeSoon(at: now.instant) }
        links.flush(into: &effects.links)
    }

    private mutating func tell(
        _ address: NodeAddress, kind: UInt8, at now: Moment, into effects: inout NodeEffects,
        _ payload: (inout WireWriter) -> Void
    ) {
        _ = links.send(
            kind: kind, to: address, expectsAnswer: false, at: now.instant, into: &effects.links, payload)
    }

    /// Does what a change among the members asks for, apart from reporting it.
    private mutating func draw(
        consequencesOf change: MemberChange, at now: Moment, into effects: inout NodeEffects
    ) {
        switch change {
        case .replaced(let member, let previous):
            // Another process has taken this node's name, so the members ignore this one from now on.
            if previous == id {
                replica.refuseRequests()
                replica.primaryState.doubt(nil, at: replica.clock.stamp(at: now.wall))
            }
            _ = links.drop(member.address, except: member.id, into: &effects.links)
        case .renewed(let member, _):
            _ = links.introduce(as: member.id, into: &effects.links)
            // The other process, which had taken this one's place, is gone.
            if membership.successor != nil, departure == nil {
                replica.slots.advance(by: .acceptRequests)
                handoff.unsettleEverything(at: now)
            }
        case .died(let member, _), .left(let member): placer.noteAbsence(of: member.id, at: now)
        case .joined: replica.snapshots.meet(change.member)
        case .suspected, .refuted, .returned, .updated, .contested: break
        }
        if !change.member.id.hasSameName(as: id), !change.member.wantsNoSlots {
            tombstones.note(change, at: now.wall)
        }
        if change.affectsPlacement { placeSoon(onceMemberIs: change.member.state, at: now.instant) }
    }

    // MARK: Placement

    private var isHandingOff: Bool { departure?.hasBegunHandoff ?? false }

    /// Schedules a placement, with a delay that gathers changes which happen together.
    private mutating func placeSoon(onceMemberIs state: MemberState = .alive, at now: Instant) {
        schedule.membersChanged(to: state, in: membership, at: now)
        replica.isPlacementDue = true
    }

    /// Places the slots on the members as they are known now, and publishes the result.
    private mutating func place(at now: Moment, into effects: inout NodeEffects) {
        schedule.placed()
        defer { replica.isPlacementDue = false }
        guard refusal == nil, let new = placer.place(on: &membership, isLeaving: isHandingOff, at: now)
        else { return }
        tombstones.giveUpOverdueCopies(during: handoff, outboxes: placer.outboxes, at: now, into: &effects)
        // No owner remains, so the leaving node has no member to forward client requests to.
        if let departure, new.table.ownerCount == 0 {
            replica.refuseRequests()
            if !departure.isAnnounced {
                effects.unfinishedHandoffs += replica.ownership.outboxes.compactMap {
                    $0.flatMap(UnfinishedHandoff.init)
                }
            }
        }
        if !new.hasSameHosts(as: replica.ownership) { checks.ownershipChanged(at: now.instant) }
        handoff.publish(
            new, hasLeft: departure?.isAnnounced == true, for: placer.restart, merging: placer.merge, at: now,
            into: &effects)
        if new.table.members.count >= configuration.minimumInitialMemberCount {
            replica.snapshots.awaitsMembers = false
        }
        if departure == nil, !membership.isHeldDown { handoff.hurryCleanup(at: now.instant) }
        tombstones.giveUpOverdueCopies(during: handoff, outboxes: placer.outboxes, at: now, into: &effects)
        tombstones.ownershipChanged(to: new, at: now.instant)
        links.flush(into: &effects.links)
    }
}

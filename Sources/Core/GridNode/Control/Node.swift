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

    package let configuration: NodeConfiguration
    package let replica: Replica
    let placements: PlacementMemory
    package var links: LinkTable

    package internal(set) var membership: Membership
    var membershipEffects = MembershipEffects()
    var schedule = PlacementSchedule()
    /// When the node last became an owner, or began to ask others again.
    var settlingBeganAt = Instant.zero
    var settlingEndsAt: Instant?
    /// When to look again whether the owners are heard that were silent when settling ended.
    var listensAgainAt: Instant?
    /// When the node last had everything that others had for it.
    var settledAt = HybridTimestamp.zero
    var departure: Departure?
    var checks: CheckSchedule
    var disposal = Disposal()
    var formerSlots: FormerSlots
    var lineage = Lineage()
    var missing: MissingMembers
    var horizon: HorizonAgreement
    var retention = TombstoneRetention()
    var fenceGossip = FenceGossip()
    /// The slots that this node owned at any time since nothing was left to be handed over.
    var ownedRecently = SlotSet()
    var outboxes: [Outbox] = []
    var nextOutboxNumber: UInt32 = 0
    /// Owners that died or left, and since when.
    var absences: [(member: NodeID, since: HybridTimestamp)] = []
    /// The incarnation with which this node last contradicted a rumour about itself.
    private var spokenUpAs: UInt64 = 0

    /// Messages that were refused, because the sender's clock is too far ahead.
    package private(set) var refusedMessageCount: UInt64 = 0
    /// How often the node gave up old entries, because it had been apart from others for longer than deletions are remembered.
    package internal(set) var separationCount: UInt64 = 0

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
        self.placements = placements
        checks = CheckSchedule(interval: configuration.checkInterval)
        horizon = HorizonAgreement(comparingTime: configuration.comparingTime)
        let identity = configuration.identity
        missing = MissingMembers(gracePeriod: replica.store.configuration.tombstoneGracePeriod)
        formerSlots = FormerSlots(oldAge: replica.kinship.oldAge)
        links = LinkTable(local: identity, lane: .control, configuration: configuration.controlLink)
        membership = Membership(
            local: Member(
                id: identity.node, address: identity.address, zone: configuration.zone,
                weight: configuration.weight, capabilities: identity.capabilities),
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
            next = min(next, settlingEndsAt ?? .distantFuture)
            next = min(next, listensAgainAt ?? .distantFuture)
            next = min(next, departure?.nextLookAt ?? .distantFuture)
            next = min(next, checks.nextRoundAt ?? .distantFuture)
            next = min(next, disposal.continuesAt ?? .distantFuture)
            next = min(next, horizon.nextRoundAt ?? .distantFuture)
            return next == .distantFuture ? nil : next
        }
    }

    /// Everybody who is known, in the order of their identities.
    package var members: [Member] { membership.members }

    /// The node's name and its present epoch, which is above the configured one if a former process had a higher one.
    package var id: NodeID { membership.local.id }

    /// How often the node has contradicted what others said of it.
    package var incarnation: UInt64 { membership.incarnation }

    /// Whether the node takes part in a cluster and knows what it owns.
    package var isReady: Bool { replica.ownership.localIndex != nil }

    /// Whether the slots are about to be placed anew: a few milliseconds of work, more with many members.
    package func isPlacementDue(at now: Instant) -> Bool { schedule.dueAt.map { $0 <= now } ?? false }

    /// Whether the node leaves and everybody who could be told has been told.
    package var hasLeft: Bool { membership.hasLeft }

    /// A fingerprint of the live members: equal at nodes that agree.
    package var viewHash: UInt64 { membership.viewHash }

    /// Grows whenever ``viewHash`` changes, and costs nothing to ask for.
    package var viewRevision: UInt64 { membership.viewRevision }

    package var membershipStatistics: MembershipStatistics { membership.statistics }

    /// How the membership is at the moment.
    package var membershipCondition: MembershipCondition { membership.condition }

    // MARK: Life

    /// Begins to look for the cluster.
    package mutating func start(seeds: [NodeAddress], at now: Moment, into effects: inout NodeEffects) {
        membership.start(seeds: seeds, at: now.instant, into: &membershipEffects)
        perform(at: now, into: &effects)
        // The first node of a cluster has nobody to wait for.
        if membership.isJoined { place(at: now, into: &effects) }
    }

    /// Goes away on purpose: hands what this node owns over to those who own it next, then tells the others.
    ///
    /// It places the slots as if this node had no weight, and waits until the owners have confirmed everything that
    /// waits in the outboxes, for `patience` at most. Meanwhile it stays the primary of its slots, and passes on what peers
    /// send; users are refused once the node is about to say good-bye.
    package mutating func leave(
        handingOverFor patience: Duration, at now: Moment, into effects: inout NodeEffects
    ) {
        guard departure == nil else { return }
        replica.isLeaving = true
        departure = Departure(at: now.instant, patience: patience)
        place(at: now, into: &effects)
        continueDeparture(at: now, into: &effects)
    }

    /// Takes the next step of leaving, if it is time for one.
    private mutating func continueDeparture(at now: Moment, into effects: inout NodeEffects) {
        while let step = departure?.nextStep(sendingThrough: outboxes, at: now.instant) {
            switch step {
            case .refuseRequests: replica.refuseRequests()
            case .resign: replica.resign()
            case .announce(let unfinished):
                replica.isLeaving = false
                effects.unfinishedHandOvers += unfinished
                membership.leave(at: now.instant, into: &membershipEffects)
                perform(at: now, into: &effects)
            }
        }
    }

    /// Does what is due; early, late and repeated calls are harmless.
    package mutating func reachedDeadline(at now: Moment, into effects: inout NodeEffects) {
        membership.reachedDeadline(at: now.instant, into: &membershipEffects)
        superviseLinks(at: now, into: &effects)
        perform(at: now, into: &effects)
        // Who is to take part first waits for nobody.
        if schedule.isDue(at: now.instant, in: membership, mayWait: isReady) {
            place(at: now, into: &effects)
        }
        if let due = settlingEndsAt, due <= now.instant { endSettling(at: now, into: &effects) }
        if let due = listensAgainAt, due <= now.instant { settleWhatIsHeard(at: now, into: &effects) }
        if let due = disposal.continuesAt, due <= now.instant { dispose(at: now, into: &effects) }
        if let due = departure?.nextLookAt, due <= now.instant { continueDeparture(at: now, into: &effects) }
        if let due = horizon.nextRoundAt, due <= now.instant { exchangeProgress(at: now, into: &effects) }
        for outbox in checks.takeDue(at: now.instant, from: outboxes, local: id)
        where outbox.requestCheck() == .wakesFlusher {
            effects.wokenOutboxes.append(outbox)
        }
    }

    // MARK: Messages of peers

    package mutating func receiveMessage(
        kind: UInt8, _ payload: Span<UInt8>, on link: LinkID, at now: Moment, into effects: inout NodeEffects
    ) throws(WireError) {
        var reader = WireReader(payload)
        switch kind {
        case MessageKind.membership:
            guard let address = links.address(of: link) else { return }
            links.prefer(link)
            let clock = HybridTimestamp(packed: try reader.readUInt64())
            if !replica.observe(clock, at: now.wall) { refusedMessageCount += 1 }
            if try reader.readUInt32() != lineage.summary { tellLineage(isAnswer: false, on: link, at: now) }
            fenceGossip.exchange(of: replica, on: link, through: &links, at: now)
            let message = try reader.readBytes(reader.remainingByteCount)
            try membership.receive(
                message, from: address, speakingAs: links.peer(of: link)?.name, at: now.instant,
                into: &membershipEffects)
            perform(at: now, into: &effects)
        case MessageKind.lineage:
            try receiveLineage(&reader, on: link, at: now, into: &effects)
        case MessageKind.fences:
            fenceGossip.receive(try reader.readFlushFences(), at: replica, now: now)
        case MessageKind.progress:
            receiveProgress(try reader.readProgress(), on: link)
        case MessageKind.horizon:
            let placement = try reader.readUInt64()
            let stamp = HybridTimestamp(packed: try reader.readUInt64())
            // Nobody else has heard all members.
            guard links.peer(of: link) == replica.ownership.table.members.first?.id else { return }
            horizon.hear(stamp, placedAs: placement)
        default:
            // A newer minor version may send kinds that are not known here.
            return
        }
    }

    package mutating func linkWasLost(_ lost: LostLink, at now: Moment, into effects: inout NodeEffects) {
        // Whoever turns this node down lives; silence, and a way that is not found, may be the network's.
        membership.hintUnreachable(
            // Where a connection came from, only its maker says.
            lost.address, wasRefused: lost.reason == .reset && lost.isDialled, at: now.instant,
            into: &membershipEffects)
        perform(at: now, into: &effects)
    }

    /// Reports where the host name of a seed was found; nowhere if the search failed.
    package mutating func found(
        _ seed: NodeAddress, at targets: [NodeAddress], now: Moment, into effects: inout NodeEffects
    ) {
        membership.found(seed, at: targets, now: now.instant, into: &membershipEffects)
        perform(at: now, into: &effects)
    }

    /// Compares views with a member that a data plane found to place the slots otherwise.
    package mutating func compareView(
        with dissenter: NodeAddress, at now: Moment, into effects: inout NodeEffects
    ) {
        membership.compareView(with: dissenter, at: now.instant, into: &membershipEffects)
        perform(at: now, into: &effects)
    }

    /// Turns the effects of the membership into messages, and notices when slots have to be placed anew.
    mutating func perform(at now: Moment, into effects: inout NodeEffects) {
        followClock(at: now)
        var pending = MembershipEffects()
        swap(&pending, &membershipEffects)
        if membership.incarnation != spokenUpAs {
            // Others took this node for failed, and may have gone on without telling it.
            spokenUpAs = membership.incarnation
            unsettleEverything(at: now)
        }
        pending.drain { effect in
            switch effect {
            case .send(let message, let address):
                let (clock, summary) = (replica.announcedTime(at: now), lineage.summary)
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
        if !isReady, membership.isJoined { placeSoon(at: now.instant) }
        links.flush(into: &effects.links)
    }
}

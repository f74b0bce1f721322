package import GridDeterminism
package import GridIdentity
package import GridWire

/// One member's view of the cluster as a pure state machine: messages and deadlines in, effects out.
///
/// It finds the cluster through seeds, detects failed members, gossips updates, and keeps contacting the
/// dead, so that a healed partition heals the view without a restart. It performs no input or output and reads no
/// clock; a driver feeds it:
///
///     try membership.receive(payload, from: address, at: now, into: &effects)
///     effects.drain(perform)
///     wakeUp(at: membership.nextDeadline)
///
/// The instants passed in must not go backwards. The rules are in the components; this type routes between them.
///
/// Sources: Das, Gupta, Motivala, "SWIM: Scalable Weakly-consistent Infection-style Process Group Membership
/// Protocol" (DSN 2002); Dadgar, Phillips, Currey, "Lifeguard: Local Health Awareness for More Accurate Failure
/// Detection" (2018). This module adds epochs, a comparison of views with every answer, several observers for a death,
/// and the rejoining of dead members.
package struct Membership: ~Copyable {
    /// How many seeds may be given.
    package static let maximumSeedCount = 256

    private var context: MembershipContext
    private var screen = ClaimScreen()
    private var prober = Prober()
    private var relays = RelayedProbes()
    private var suspicions = Suspicions()
    private var pushPull = PushPull()
    private var seeds: SeedContact
    private var calls = FounderCalls()
    private var standing: LocalStanding

    /// Makes a membership that knows only the local member and sends nothing until it is started.
    ///
    /// - Precondition: `local` is alive and `configuration` is valid.
    package init(local: Member, configuration: MembershipConfiguration, random: SeededRandom) {
        precondition(local.state == .alive, "a node begins alive, not \(local.state)")
        do throws(InvalidMembershipConfiguration) {
            try configuration.validate()
        } catch {
            preconditionFailure("the configuration was not validated: \(error.problems)")
        }
        context = MembershipContext(local: local, configuration: configuration, random: random)
        seeds = SeedContact(configuration)
        standing = LocalStanding(configuration)
    }

    /// Begins to look for the cluster at `seeds`, among which the node's own address is skipped.
    ///
    /// - Precondition: the membership has not been started, and there are at most ``maximumSeedCount`` seeds.
    package mutating func start(seeds: [NodeAddress], at now: Instant, into effects: inout MembershipEffects)
    {
        precondition(seeds.count <= Self.maximumSeedCount, "\(seeds.count) seeds are too many")
        context.now = now
        standing.start(at: now)
        prober.start(&context)
        self.seeds.start(at: seeds, &context)
        context.spread(MemberTable.localPlace)
        reachedDeadline(at: now, into: &effects)
    }

    /// Announces that this node leaves gracefully; it stops gossiping once the announcement has spread.
    ///
    /// Repeated calls are harmless.
    package mutating func leave(at now: Instant, into effects: inout MembershipEffects) {
        guard !isLeaving else { return }
        context.now = now
        context.local.state = .left
        prober.stop()
        seeds.stop()
        calls = FounderCalls()
        relays = RelayedProbes()
        suspicions.removeAll()
        context.spread(MemberTable.localPlace)
        context.spreadRumors(to: prober.listeners(&context))
        context.finish(into: &effects)
    }

    /// Notes that a member, which can be this node, is about to leave for a restart.
    package mutating func noteRestart(of member: NodeID) { context.table.noteRestart(of: member) }

    /// Continues as a new process of the same name, with `epoch` or the current epoch plus one, whichever is higher.
    package mutating func renew(asEpoch epoch: UInt64, at now: Instant, into effects: inout MembershipEffects)
    {
        let former = local.id
        guard !isLeaving, former.epoch < .max else { return }
        context.now = now
        context.local = local.renewed(asEpoch: max(epoch, former.epoch + 1))
        context.spread(MemberTable.localPlace)
        context.emit(.changed(.renewed(local, former: former)))
        context.finish(into: &effects)
    }

    /// Changes the zone and weight that this node advertises.
    ///
    /// - Precondition: `weight` is positive and `zone` has at most 255 bytes.
    package mutating func describe(zone: String, weight: UInt16, at now: Instant) {
        guard !zone.hasSameBytes(as: local.zone) || weight != local.weight else { return }
        context.now = now
        context.local = Member(
            id: local.id, address: local.address, state: local.state,
            incarnation: min(local.incarnation + 1, Member.maximumIncarnation), zone: zone, weight: weight,
            isOnTrial: local.isOnTrial, relapseCount: local.relapseCount)
        context.spread(MemberTable.localPlace)
    }

    /// Reports the addresses to which a seed's host name resolved; `targets` is empty if the lookup failed.
    package mutating func found(
        _ seed: NodeAddress, at targets: [NodeAddress], now: Instant, into effects: inout MembershipEffects
    ) {
        guard !isLeaving else { return }
        context.now = now
        seeds.found(seed, at: targets, &pushPull, &context)
        context.finish(into: &effects)
    }

    /// Replaces the seeds that were discovered; returns whether that has changed them.
    package mutating func use(discoveredSeeds addresses: [NodeAddress], at now: Instant) -> Bool {
        guard !isLeaving else { return false }
        context.now = now
        return seeds.use(discovered: Array(addresses.prefix(Self.maximumSeedCount)), &context)
    }

    /// Returns the seeds at which no member has ever been known; a node that runs at one of them is in a separate cluster.
    ///
    /// A host name that resolves to no address other than this node's does not count.
    ///
    /// - Complexity: O(n) for each of them.
    package mutating func findStrangers() -> [NodeAddress] { seeds.findStrangers(in: context.table) }

    /// Starts a push-pull exchange with the member at `address`, whose view the caller has found to differ, unless one was just started.
    package mutating func compareView(
        with address: NodeAddress, at now: Instant, into effects: inout MembershipEffects
    ) {
        context.now = now
        pushPull.requestIfDue(from: address, &context)
        context.finish(into: &effects)
    }

    /// Takes a lost connection as a reason to probe the member there now.
    ///
    /// A lost connection never declares a death, because the member may have closed an idle one. `wasRefused` means that its host
    /// refused or reset the connection, so its process has probably exited.
    package mutating func hintUnreachable(
        _ address: NodeAddress, wasRefused: Bool, at now: Instant, into effects: inout MembershipEffects
    ) {
        guard !isLeaving, let place = context.table.livePlace(at: address), place != MemberTable.localPlace
        else { return }
        context.now = now
        if wasRefused { context.table.update(place) { $0.refusedAt = now } }
        prober.lostConnection(to: place, &context)
        relays.lostConnection(to: context.table[place].member.id, at: now)
        context.finish(into: &effects)
    }

    /// Returns the live members among `ids` from which this node has received no message since `instant`, and pings each.
    ///
    /// So a member that the next call returns again has failed to answer, however many members there are.
    package mutating func silentMembers(
        among ids: [NodeID], since instant: Instant, at now: Instant, into effects: inout MembershipEffects
    ) -> [NodeID] {
        context.now = now
        defer { context.finish(into: &effects) }
        return ids.filter { id in
            guard let place = context.table.place(named: id.name), context.table[place].member.state.isLive,
                context.table[place].heardAt < instant
            else { return false }
            prober.probeOrPing(place, &context)
            return true
        }
    }
}

// MARK: - The view

extension Membership {
    /// The parameters, which never change.
    package var configuration: MembershipConfiguration { context.configuration }

    /// The counters of messages and events so far.
    package var statistics: MembershipStatistics { context.statistics }

    /// This node's own member record.
    package var local: Member { context.local }

    /// This node's incarnation, which it raises to refute claims about itself.
    package var incarnation: UInt64 { context.local.incarnation }

    /// The process that runs under this node's name with a higher epoch; see ``MemberChange/replaced(_:previous:)``.
    package var successor: NodeID? { standing.successor }

    /// All known members in the order of their identities: this node, and the members that are live, dead or have left.
    ///
    /// - Complexity: O(n).
    package var members: [Member] { context.table.places.map { context.table[$0].member } }

    /// How many members are alive or suspected, the node itself included.
    package var liveMemberCount: Int { context.table.liveCount }

    /// Whether the node may act as a member: it has found the cluster or is the first of it.
    package var isJoined: Bool { seeds.isJoined }

    /// The seeds at which ``findStrangers()`` has never found a member, including host names that do not resolve.
    package var unansweredSeeds: [NodeAddress] { seeds.unanswered }

    /// Until when a node that has started waits for its seeds.
    package var founderGraceEndsAt: Instant { seeds.graceEndsAt }

    /// Whether a member that is absent from `address` depends on being called there, so that no call may be put off.
    package func isCalling(_ address: NodeAddress) -> Bool { calls.includes(address) }

    /// Whether the node leaves or has left.
    package var isLeaving: Bool { context.isLeaving }

    /// Whether this node is held down: it was declared dead, and rejoins only after its probes have succeeded for a while.
    package var isHeldDown: Bool { standing.isHeldDown }

    /// Whether this node is held down and leaves its slots to other live members; without any, it serves all slots itself.
    package var isStandingBack: Bool { isHeldDown && liveMemberCount > 0 }

    /// Whether this node is leaving and has finished gossiping that, or has no live member left to notify.
    package var hasLeft: Bool {
        isLeaving && (context.table.liveCount == 0 || !context.gossip.hasRumor(about: MemberTable.localPlace))
    }

    /// A fingerprint of the live members with their incarnations: equal at nodes that agree.
    package var view: ViewFingerprint { context.table.fingerprint }

    /// The first half of ``view``.
    package var viewHash: UInt64 { context.table.fingerprint.high }

    /// Grows whenever ``viewHash`` changes, and costs nothing to ask for.
    package var viewRevision: UInt64 { context.table.revision }

    /// Increases whenever this node learns of further capabilities of a known member.
    package var capabilityRevision: UInt64 { context.table.capabilityRevision }

    /// The round trip of the network to a member, once probes have measured it.
    package func roundTrip(to member: NodeID) -> Duration? {
        context.table.place(named: member.name).flatMap { context.table[$0].roundTrip.path }
    }

    /// Returns and clears the round trip to the member that last answered a probe; `nil` if there is none since the last call.
    package mutating func takeMeasurement() -> (member: NodeID, roundTrip: Duration)? {
        prober.measurement.take()
    }

    /// The current status, for monitoring.
    package var condition: MembershipCondition {
        MembershipCondition(
            healthScore: context.health.score, rumorCount: context.gossip.rumorCount,
            suspicionCount: suspicions.count, isHeldDown: isHeldDown, isOnTrial: local.isOnTrial)
    }

    /// Whether a suspicion with several observers is pending or was refuted just now, so that it pays to wait before
    /// recomputing the placement.
    package func expectsDeaths(at now: Instant) -> Bool {
        suspicions.hasSharedDoubt(in: context.table, within: configuration.probeInterval * 5, at: now)
    }

    /// Traps when the parts contradict each other.
    ///
    /// - Complexity: O(n²).
    package func checkInvariants() {
        context.checkInvariants()
        screen.checkInvariants()
        prober.checkInvariants(against: context.table)
        relays.checkInvariants()
        suspicions.checkInvariants(against: context.table)
        seeds.checkInvariants()
        standing.checkInvariants(against: local)
    }
}

// MARK: - Deadlines

extension Membership {
    /// When ``reachedDeadline(at:into:)`` is due; `nil` when the node waits for nothing.
    ///
    /// The getter changes nothing; it is `mutating` because borrowing a value of this size would copy all of it.
    package var nextDeadline: Instant? {
        mutating get {
            let next = earliestDeadline()
            return next == .distantFuture ? nil : next
        }
    }

    /// Does everything that is due.
    ///
    /// Early, late and repeated calls are harmless.
    package mutating func reachedDeadline(at now: Instant, into effects: inout MembershipEffects) {
        context.now = now
        forgiveStall()
        for probe in prober.takeFailed(&context) { failed(probe) }
        relays.expire(&context)
        pursueSuspicions()
        if now >= context.table.nextExpiry {
            for place in context.table.removeExpired(at: now) {
                context.gossip.remove(place)
                seeds.forgot(context.table[place].member, in: context.table)
            }
        }
        if !context.isLeaving {
            standing.reachedDeadline(&context)
            seeds.askIfDue(&pushPull, &context)
            for (request, address) in seeds.releaseRequests() { handle(request, from: address) }
            calls.callIfDue(&context)
        }
        prober.takeTurn(isHeldDown: standing.isHeldDown, &context)
        seeds.reconnectIfDue(&context)
        if now >= context.gossip.deadline { context.spreadRumors(to: prober.listeners(&context)) }
        context.finish(into: &effects)
    }

    private mutating func earliestDeadline() -> Instant {
        let next = min(
            min(prober.deadline, relays.deadline), min(context.gossip.deadline, seeds.nextReconnectAt))
        guard !context.isLeaving else { return next }
        let own = min(standing.deadline, min(seeds.deadline, calls.deadline))
        return min(min(next, own), min(suspicions.deadline, context.table.nextExpiry))
    }

    /// How long the earliest deadline is overdue, if that is so long that this node must have stalled; otherwise `nil`.
    private mutating func stall() -> Duration? {
        let lateness = context.now.elapsed(since: earliestDeadline())
        return lateness >= context.configuration.minimumProbeTimeout ? lateness : nil
    }

    /// Extends the pending timeouts after this node has stalled, because replies that arrived meanwhile have not been read yet.
    private mutating func forgiveStall() {
        guard context.configuration.isLifeguardEnabled, let lateness = stall() else { return }
        context.hearing.stalled(isLong: lateness >= context.configuration.suspicionTimeout, at: context.now)
        // Answers to the probes that this node relays as a helper may also be waiting to be read.
        relays.postpone(by: lateness + context.configuration.minimumProbeTimeout)
        guard !prober.isIdle || suspicions.count > 0 else { return }
        context.statistics.stallCount += 1
        context.health.worsen()
        prober.postpone(by: lateness)
        suspicions.postpone(by: lateness, at: context.now)
    }

    private mutating func failed(_ probe: Probe) {
        context.statistics.failedProbeCount += 1
        standing.probeFailed(missedCount: probe.missedCount, &context)
        guard standing.mayJudge(context) else { return }
        accuse(probe.place, with: probe.accusers)
        if context.configuration.isLifeguardEnabled { prober.lookAround(max(2, probe.missedCount), &context) }
    }

    /// Suspects the member at `place`, or confirms its suspicion, with this node and `others` as observers.
    private mutating func accuse(_ place: Int, with others: AccuserSet) {
        let (member, now) = (context.table[place].member, context.now)
        guard member.state.isLive else { return }
        let wasRefused = context.table[place].isRefusing(at: now)
        var accusers = others
        accusers.insert(MemberTable.localPlace, wasRefused: wasRefused)
        believe(
            MemberClaim(member.changed(to: .suspect), accuserCount: UInt8(accusers.count)),
            from: .observation(wasRefused ? .refused : .silent))
        if context.configuration.isLifeguardEnabled, standing.isHeldDown || context.hearing.isCutOff(at: now)
        {
            context.gossip.remove(place)
        }
        suspicions.confirm(place, by: accusers, context)
    }

    /// Asks suspected members again, and declares those dead that have not refuted in time.
    private mutating func pursueSuspicions() {
        let due = suspicions.due(at: context.now)
        if let first = due.first, context.configuration.isLifeguardEnabled,
            context.hearing.silence(at: context.now) > context.configuration.probeInterval,
            let other = prober.helpers(besides: first, &context).first
        {
            // Before declaring a death, a node that has received nothing lately pings another member to check its own connectivity.
            context.send(.ping(sequence: context.takeSequence()), toMemberAt: other)
        }
        for place in due {
            switch suspicions.pursue(place, by: standing, &context) {
            case .wait: break
            case .probe: prober.probe(place, &context)
            case .declareDead(let reason):
                context.statistics.declaredDeathCount += 1
                believe(
                    MemberClaim(context.table[place].member.changed(to: .dead)), from: .observation(reason))
                if reason == .cutOff { suspicions.gaveUpBlindly(place, &context) }
            }
        }
    }
}

// MARK: - Messages

extension Membership {
    /// Handles a message that came from `address`; its bytes are untrusted.
    ///
    /// `name` is the only sender name that the peer may use, if the caller knows it.
    ///
    /// - Throws: ``WireError`` when the message is damaged. Nothing but a count has changed then.
    package mutating func receive(
        _ payload: Span<UInt8>, from address: NodeAddress, speakingAs name: String? = nil, at now: Instant,
        into effects: inout MembershipEffects
    ) throws(WireError) {
        let message: MembershipMessage?
        do throws(WireError) {
            message = try MembershipMessage.decode(payload, knowing: context.table)
        } catch {
            context.statistics.malformedMessageCount += 1
            throw error
        }
        guard let message else { return context.statistics.unknownMessageCount += 1 }
        guard name?.hasSameBytes(as: message.sender.id.name) ?? true else {
            return context.statistics.implausibleClaimCount += 1
        }
        context.statistics.receivedMessageCount += 1
        context.now = now
        handle(message, from: address)
        for (request, address) in seeds.releaseRequests() { handle(request, from: address) }
        context.finish(into: &effects)
    }

    private mutating func handle(_ message: MembershipMessage, from address: NodeAddress) {
        let sender = message.sender
        guard sender.id != context.local.id else {
            // The message is this node's own if one of its seeds is another name for its own address.
            guard sender.address != context.local.address else { return }
            return screen.noticeContest(of: MemberTable.localPlace, by: sender, &context)
        }
        guard seeds.admits(message, from: address, &pushPull, &context) else { return }
        var place = context.table.place(named: sender.id.name)
        heard(sender, at: place)
        // Fast path: almost always the sender's record is unchanged and the message has no claims.
        if !message.claims.isEmpty || place.map({ context.table[$0].member != sender }) ?? true {
            believe(MemberClaim(sender), from: isAnswerFromItsAddress(message) ? .resident : .subject)
            for claim in message.claims { believe(claim, from: message.content.claimSource) }
            place = context.table.place(named: sender.id.name)
        }
        answer(message, from: address, at: place)
        guard let place, let insistence = screen.check(speaker: sender, at: place, &context) else { return }
        let known = context.table[place].member
        if insistence == .deaf, known.state == .dead, context.configuration.isLifeguardEnabled {
            believe(MemberClaim(known.changed(to: .deaf)), from: .observation(.deaf))
        }
        if insistence != .told, !message.content.isAnswered {
            context.send(.gossip, to: address, about: place)
        }
    }

    /// Records a message from `sender`, and corrects what this node concluded while it was cut off.
    ///
    /// A node that received nothing for a while also missed any refutations. So it extends its suspicions and retracts the deaths
    /// that it declared meanwhile.
    ///
    /// `place`: where the sender is in the table, if it is known.
    private mutating func heard(_ sender: Member, at place: Int?) {
        let now = context.now
        if let silence = context.hearing.heardSomebody(at: now), context.configuration.isLifeguardEnabled {
            suspicions.postpone(by: silence, at: now)
        }
        guard let place, context.table[place].member.id == sender.id else { return }
        context.table.update(place) { $0.heardAt = now }
        if context.table[place].member.state.isDead, !context.table[place].isGivenUpBlindly {
            context.hearing.reunited(at: now)
        }
        for other in suspicions.takeBlindVerdicts(after: context.table[place].knownSince, in: context.table) {
            guard let previous = context.table.takeBackVerdict(on: other) else { continue }
            viewChanged(at: other, from: previous, because: .cutOff)
        }
    }

    /// Whether the message answers a probe that went to the sender's advertised address, even if the probe was for another member.
    private func isAnswerFromItsAddress(_ message: MembershipMessage) -> Bool {
        guard case .acknowledgement(let sequence, _, _) = message.content,
            let place = prober.place(probedWith: sequence)
        else { return false }
        return context.table[place].member.address == message.sender.address
    }

    /// Acts on the content of a message and replies if needed; `place` is the sender's place in the table, if it is known.
    private mutating func answer(_ message: MembershipMessage, from address: NodeAddress, at place: Int?) {
        let (sender, now) = (message.sender, context.now)
        switch message.content {
        case .ping(let sequence):
            // A ping for a former identity is answered too: that is how the sender learns of the present one.
            let content = MembershipMessage.Content.acknowledgement(
                sequence: sequence, view: context.table.fingerprint, liveMemberCount: context.table.liveCount)
            let known = place.map { context.table[$0].member } ?? sender
            let isOutdated = known.id != sender.id || known.relapseCount > sender.relapseCount
            context.send(content, to: address, about: place, isOutdated: isOutdated)
        case .acknowledgement(let sequence, let view, let liveMemberCount):
            standing.wasAnswered(at: now)
            if !prober.receivedAnswer(from: sender.id, at: place, to: sequence, &context) {
                relays.receivedAnswer(from: sender.id, to: sequence, &context)
            }
            pushPull.compare(with: view, liveMemberCount, of: address, &context)
        case .pingRequest(let sequence, let target, let targetAddress, let nackTimeout):
            guard !context.isLeaving else { return }
            if let place = context.table.livePlace(at: targetAddress),
                context.table[place].member.id == target,
                context.table[place].isRefusing(at: now), prober.isAskingOthers(about: place)
            {
                // The target has just refused this node's own connection too, so another ping is unnecessary.
                return context.send(
                    .negativeAcknowledgement(sequence: sequence, wasRefused: true), to: address)
            }
            relays.begin(
                target, at: targetAddress, for: address, sequence: sequence, nackTimeout: nackTimeout,
                &context)
        case .relayedAcknowledgement(let sequence):
            prober.receivedRelayedAnswer(to: sequence, &context)
        case .negativeAcknowledgement(let sequence, let wasRefused):
            guard let place else { return }
            prober.receivedSilence(from: place, sequence: sequence, wasRefused: wasRefused, at: now)
        case .gossip, .pushPullRemainder:
            break
        case .pushPullRequest(let view, let parts):
            pushPull.reply(to: view, parts, of: address, &context)
        case .pushPullReply(let differing):
            seeds.receivedAnswer()
            pushPull.tellRemainder(in: differing, after: message.claims, to: address, &context)
        }
    }
}

// MARK: - Claims

extension Membership {
    /// Screens a claim, and then ignores it, verifies it by a probe, refutes it or merges it into the view.
    private mutating func believe(_ claim: MemberClaim, from source: ClaimSource) {
        switch screen.rule(on: claim, from: source, &context) {
        case .ignore: break
        case .probe(let place): prober.probe(place, &context)
        case .defend: standing.defend(against: claim, from: source, isBehind: stall() != nil, &context)
        case .merge(let claim, let known, let holder):
            if let holder {
                let departure = MemberClaim(context.table[holder].member.changed(to: .left))
                guard case .changed(_, let previous) = context.table.merge(departure, at: context.now) else {
                    // Unreachable, because "left" takes precedence. Peer input leads here, so reject the claim instead of trapping.
                    return context.statistics.addressConflictCount += 1
                }
                viewChanged(at: holder, from: previous, because: .reported)
            }
            merge(claim, into: known, from: source)
        }
    }

    private mutating func merge(_ claim: MemberClaim, into known: Int?, from source: ClaimSource) {
        let isDoubted = known.map { context.table[$0].accuserCount > 1 } ?? false
        let wasBlind = known.map { context.table[$0].isGivenUpBlindly } ?? false
        switch context.table.merge(claim, at: context.now) {
        case .ignored:
            guard let known else { return }
            context.table.learnCapabilities(of: claim.member, at: known)
            if source == .rumor { context.gossip.heardAgain(claim.member, at: known, in: context.table) }
        case .refused:
            context.statistics.refusedMemberCount += 1
        case .inserted(let place, let forgotten):
            if let forgotten { seeds.forgot(forgotten, in: context.table) }
            viewChanged(at: place, from: nil, because: source.reason)
            // The death or departure of a member that this node never knew is not gossiped.
            if claim.member.state.isLive, source != .list || context.gossip.rumorCount < Gossip.busyRumorCount
            {
                context.spread(place)
            }
        case .changed(let place, let previous):
            if claim.member.state == .alive {
                if isDoubted { suspicions.refutedSharedDoubt(at: context.now) }
                if previous.state == .dead, !wasBlind, claim.member.id == previous.id {
                    context.hearing.reunited(at: context.now)
                    if source.isMemberItself { context.report(death: previous, to: claim.member.address) }
                }
            }
            viewChanged(at: place, from: previous, because: source.reason)
            context.spread(place)
        }
    }

    /// Keeps the components in step with the table, and reports the change.
    private mutating func viewChanged(
        at place: Int, from previous: Member?, because reason: MemberChange.Reason
    ) {
        let member = context.table[place].member
        let wasLive = previous?.state.isLive ?? false
        let hasMoved = wasLive && previous?.address != member.address
        prober.memberChanged(at: place, from: previous, &context)
        suspicions.memberChanged(at: place, context)
        calls.memberChanged(member, context)
        if wasLive != member.state.isLive { context.gossip.liveMembersChanged(at: context.now) }
        if !member.state.isLive || hasMoved, !context.isLeaving { seeds.reconnectSoon(&context) }
        for change in MemberChange.changes(from: previous, to: member, because: reason) {
            context.emit(.changed(change))
        }
        if let previous, hasMoved, previous.id != member.id {
            // A single change of address is a move; repeated changes mean that two processes with one name keep replacing each other.
            screen.noticeContest(of: place, by: previous, &context)
        }
    }
}

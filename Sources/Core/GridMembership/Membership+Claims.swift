import GridDeterminism
import GridIdentity

/// Where a claim comes from, which decides how far it is trusted.
enum ClaimSource: Hashable, Sendable {
    /// The node itself found out.
    case observation(MemberChange.Reason)
    /// The member speaks for itself.
    case subject
    /// The member speaks for itself, in answer to what was sent to its address: nobody else can have that one.
    case resident
    /// Somebody passed it on recently.
    case news
    /// Somebody has it in a list that may be old.
    case list

    /// Why a member is suspected or dead if such a claim says so.
    fileprivate var reason: MemberChange.Reason {
        switch self {
        case .observation(let reason): reason
        case .subject, .resident, .news, .list: .reported
        }
    }

    fileprivate var isMemberItself: Bool { self == .subject || self == .resident }
}

extension Membership {
    /// While there is more news than this, what lists say is left for others to find out by themselves.
    static let busyRumorCount = 64

    /// Believes a claim if it takes precedence, and draws the consequences.
    mutating func believe(
        _ claim: MemberClaim, from source: ClaimSource, at now: Instant,
        into effects: inout MembershipEffects
    ) {
        guard isPlausible(claim.member, from: source) else {
            statistics.implausibleClaimCount += 1
            if claim.member.state.isLive, let place = table.place(named: claim.member.id.name),
                place != MemberTable.localPlace
            {
                // The member's own answer settles it.
                beginProbe(of: place, at: now, into: &effects)
            }
            return
        }
        guard !claim.member.id.hasSameName(as: local.id) else {
            defend(against: claim, from: source, at: now, into: &effects)
            return
        }
        let known = table.place(named: claim.member.id.name)
        var claim = claim
        if source == .list, claim.member.state.isDead, let known, table[known].member.state.isLive {
            // The list may come from the other side of a partition. The member gets the chance to refute, and its
            // higher incarnation then convinces the sender too.
            claim = MemberClaim(claim.member.changed(to: .suspect))
        }
        guard
            !table.believes(claim, overMemberAt: known)
                || takeAddress(for: claim.member, knownAt: known, from: source, at: now, into: &effects)
        else { return }
        let isDoubted = known.map { table[$0].accuserCount > 1 } ?? false
        let wasGivenUp = known.map { table[$0].member.state == .dead && !table[$0].isGivenUpBlindly } ?? false
        switch table.merge(claim, at: now) {
        case .ignored:
            if let known { table.learnCapabilities(of: claim.member, at: known) }
            if source == .news, let known { heardAgain(claim.member, at: known) }
        case .refused:
            statistics.refusedMemberCount += 1
        case .inserted(let place, let forgotten):
            if let forgotten { keepAddress(of: forgotten) }
            viewChanged(at: place, from: nil, because: source.reason, at: now, into: &effects)
            // A tombstone of a stranger is no news: nobody here ever counted on it.
            if claim.member.state.isLive, source != .list || rumors.count < Self.busyRumorCount {
                spread(place, at: now)
            }
        case .changed(let place, let previous):
            if table[place].member.state == .alive {
                if isDoubted { hearing.lastSharedDoubtAt = now }
                if wasGivenUp, table[place].member.id == previous.id { hearing.lastReunionAt = now }
            }
            viewChanged(at: place, from: previous, because: source.reason, at: now, into: &effects)
            spread(place, at: now)
        }
    }

    /// Whether a member can have come as far as is said: nobody contradicts a million times in a row.
    ///
    /// Otherwise one wrong message could say something about a member that it can never contradict. One that had to contradict
    /// such a message is further than others can believe, until it answers them or, to whom it is new, speaks for itself.
    private func isPlausible(_ member: Member, from source: ClaimSource) -> Bool {
        guard source != .resident else { return true }
        guard let place = table.place(named: member.id.name), table[place].member.id == member.id else {
            return source == .subject || member.incarnation <= Self.greatestIncarnationStep
        }
        return member.incarnation <= table[place].member.incarnation + Self.greatestIncarnationStep
    }

    private static var greatestIncarnationStep: UInt64 { 1 << 20 }

    /// Counts news that comes back from others as told: the more often that happens, the more members know it.
    ///
    /// Source: Demers et al., "Epidemic Algorithms for Replicated Database Maintenance" (PODC 1987), section 1.4,
    /// "feedback" and "counter".
    private mutating func heardAgain(_ member: Member, at place: Int) {
        guard !rumors.isEmpty, rumors.count <= Self.busyRumorCount,
            member.precedence == table[place].member.precedence
        else { return }
        rumors.recordHearing(of: place, limit: transmissionLimit)
    }

    /// Whether `member` may have its address, which another live member has to give up then.
    ///
    /// The address belongs to who answers there. So before a member that is well loses it, something is sent there, and likewise
    /// when somebody speaks for itself whose epoch is older: a process that was given a wrong address puts nobody out. The
    /// loser is not reported to others: whoever hears of the winner finds out the same.
    private mutating func takeAddress(
        for member: Member, knownAt place: Int?, from source: ClaimSource, at now: Instant,
        into effects: inout MembershipEffects
    ) -> Bool {
        guard member.state.isLive, let holderPlace = holder(of: member.address), holderPlace != place else {
            return true
        }
        let holder = table[holderPlace].member
        let isNewer = Self.winsAddress(member.id, over: holder.id)
        guard holderPlace != MemberTable.localPlace, isNewer || source.isMemberItself else {
            statistics.addressConflictCount += 1
            noticeContest(of: holderPlace, by: member, at: now, into: &effects)
            return false
        }
        guard source == .resident || (isNewer && holder.state != .alive) else {
            noticeContest(of: holderPlace, by: member, at: now, into: &effects)
            effects.append(.distrust(member.address))
            beginProbe(of: holderPlace, at: now, into: &effects)
            return false
        }
        guard case .changed(_, let previous) = table.merge(MemberClaim(holder.changed(to: .left)), at: now)
        else {
            // Cannot be: "left" takes precedence. The claims of peers lead here, so it is refused and not fatal.
            statistics.addressConflictCount += 1
            return false
        }
        viewChanged(at: holderPlace, from: previous, because: .reported, at: now, into: &effects)
        return true
    }

    /// Who has an address; the node itself keeps its own whatever others think of it.
    func holder(of address: NodeAddress) -> Int? {
        local.address == address ? MemberTable.localPlace : table.livePlace(at: address)
    }

    private static func winsAddress(_ claimant: NodeID, over holder: NodeID) -> Bool {
        claimant.epoch == holder.epoch ? claimant > holder : claimant.epoch > holder.epoch
    }

    /// Notes that this node hears another one, and forgives what it may have missed before.
    ///
    /// Who heard nobody for a while could not hear refutations either. What it concluded meanwhile, it takes back: it was
    /// the one that was cut off. Others would have told it otherwise.
    ///
    /// `place`: where the sender is in the table, if it is known.
    mutating func heardSomebody(
        _ sender: Member, at place: Int?, now: Instant, into effects: inout MembershipEffects
    ) {
        let silence = now.elapsed(since: hearing.lastHeardAt)
        hearing.lastHeardAt = now
        let isFirst = hearing.firstHeardAt == nil
        if isFirst { hearing.firstHeardAt = now }
        let isKnown = place.map { table[$0].member.id == sender.id } ?? false
        if isKnown, let place {
            table.update(place) { $0.heardAt = now }
            if table[place].member.state.isDead, !table[place].isGivenUpBlindly {
                hearing.lastReunionAt = now
            }
        }
        if silence > configuration.probeInterval * 2 {
            if !isFirst { hearing.lastSilenceEndedAt = now }
            if configuration.isLifeguardEnabled {
                for index in suspicions.indices { suspicions[index].postpone(by: silence, at: now) }
            }
        }
        if isKnown, let place {
            takeBackVerdicts(onceKnown: table[place].knownSince, at: now, into: &effects)
        }
    }

    /// Takes back whom this node gave up while it was cut off from a process that it has known since `instant`.
    ///
    /// Verdicts that are older than the process stand: it does not show that anybody ran at that time.
    private mutating func takeBackVerdicts(
        onceKnown instant: Instant, at now: Instant, into effects: inout MembershipEffects
    ) {
        guard let latest = hearing.lastBlindVerdictAt, instant < latest else { return }
        hearing.lastBlindVerdictAt = nil
        for place in table.places where table[place].isGivenUpBlindly {
            guard table.wasGivenUp(place, after: instant) else {
                hearing.lastBlindVerdictAt = instant
                continue
            }
            guard holder(of: table[place].member.address) == nil else {
                // Somebody else is there now.
                table.update(place) { $0.isGivenUpBlindly = false }
                continue
            }
            let previous = table.takeBackVerdict(on: place)
            viewChanged(at: place, from: previous, because: .cutOff, at: now, into: &effects)
        }
    }

    /// Keeps rotation, probes and suspicions in step with the table, and reports the change.
    private mutating func viewChanged(
        at place: Int, from previous: Member?, because reason: MemberChange.Reason, at now: Instant,
        into effects: inout MembershipEffects
    ) {
        let member = table[place].member
        let wasLive = previous?.state.isLive ?? false
        if wasLive, !member.state.isLive { rotation.remove(place) }
        if !wasLive, member.state.isLive { rotation.insert(place, using: &random) }
        if wasLive != member.state.isLive { hearing.lastChangeAt = now }
        // Who has contradicted has heard and was heard: what was asked before is answered by that.
        let hasContradicted = previous?.state == .suspect && member.state == .alive
        if previous?.id != member.id || !member.state.isLive || hasContradicted {
            probes.removeAll { $0.place == place }
        }
        if !suspicions.isEmpty { suspicions.removeAll { $0.place == place } }
        if member.state == .suspect, !isLeaving {
            suspicions.append(Suspicion(of: place, at: now))
            setSuspicionDeadline(at: place)
        }
        // Where it was, there may be somebody else now: a seed is asked for ever unless a member is known there.
        let hasMoved = wasLive && previous?.address != member.address
        if !member.state.isLive || hasMoved, !isLeaving {
            reconnectBackoff.reset()
            timers.reconnect = min(timers.reconnect, now + reconnectBackoff.next(using: &random))
        }
        for change in MemberChange.changes(from: previous, to: member, because: reason) {
            effects.append(.changed(change))
        }
        if let previous, wasLive, previous.id != member.id, previous.address != member.address {
            // Once it is a move; when it goes to and fro, two processes drive each other away.
            noticeContest(of: place, by: previous, at: now, into: &effects)
        }
    }

    // MARK: The node itself

    /// Answers a claim about the name of this node.
    private mutating func defend(
        against claim: MemberClaim, from source: ClaimSource, at now: Instant,
        into effects: inout MembershipEffects
    ) {
        let member = claim.member
        guard member.id.epoch <= local.id.epoch else {
            if !source.isMemberItself, isFormerProcess(member, at: now) {
                return supersede(member, at: now, into: &effects)
            }
            guard member.id.epoch > successor?.epoch ?? 0 else { return }
            successor = member.id
            effects.append(.changed(.replaced(member, previous: local.id)))
            return
        }
        guard member.precedence > local.precedence else {
            guard member.state.isDead, member.id == local.id, local.state == .alive,
                configuration.isLifeguardEnabled
            else { return }
            // The node may have contradicted a suspicion before it hears that others had given it up meanwhile.
            if !holdDown.hearOfDeath(
                of: member.incarnation, isDeaf: false, isStruggling: isStruggling(at: now),
                isPartition: isReunited(at: now), at: now)
            {
                stayAway(as: local.incarnation, because: .reported, at: now, into: &effects)
            } else if holdDown.heardOldVerdict(at: now) {
                stayAway(as: local.incarnation, because: .silent, at: now, into: &effects)
            }
            return
        }
        if member.isOnTrial, member.id == local.id, trial.endsAt == nil {
            beginTrial(as: member, at: now, into: &effects)
            if member.state == .alive { return }
        }
        guard !PlantedDefect.unrefutedSuspicion.isPlanted else { return }
        switch member.state {
        case .suspect where isHeldDown: return
        case .suspect where claim.accuserCount > 1 && !wasHeldUp(at: now) && !holdDown.mayRefute(at: now):
            return
        case .dead where isHeldDown, .deaf where isHeldDown:
            local.incarnation = member.incarnation
            return
        case .dead, .deaf:
            if !isLeaving, configuration.isLifeguardEnabled,
                !holdDown.hearOfDeath(
                    of: member.incarnation, isDeaf: member.state == .deaf,
                    isStruggling: isStruggling(at: now), isPartition: isReunited(at: now), at: now)
            {
                return stayAway(
                    as: member.incarnation, because: member.state == .deaf ? .deaf : .reported, at: now,
                    into: &effects)
            }
        case .alive, .suspect, .left: break
        }
        statistics.refutationCount += 1
        if configuration.isLifeguardEnabled { health.worsen() }
        holdDown.contradicted(at: now)
        speakUp(above: member.incarnation, at: now)
    }

    /// Whether a process of this node's name that is said to have started later is a former one, which went by a clock that
    /// was ahead.
    ///
    /// Others have noticed the end of one that is dead or has left. Of one that they have not missed yet they tell a node that
    /// begins to listen at the same address; later it must be a successor.
    private func isFormerProcess(_ member: Member, at now: Instant) -> Bool {
        guard statistics.renewalCount < Self.maximumRenewalCount else { return false }
        guard member.state.isLive else { return true }
        let contact = hearing.firstHeardAt ?? now
        return member.address == local.address && now.elapsed(since: contact) < Self.renewalTime
    }

    /// For how long after its first contact a node hears of former processes that nobody has missed yet.
    private static var renewalTime: Duration { .seconds(10) }

    /// How often a node takes a new epoch: when two processes do share an address, they must not outbid each other for ever.
    private static var maximumRenewalCount: UInt64 { 8 }

    /// Takes an epoch above that of a former process, whose place the node would not get otherwise.
    private mutating func supersede(
        _ former: Member, at now: Instant, into effects: inout MembershipEffects
    ) {
        guard former.id.epoch < .max else { return }
        statistics.renewalCount += 1
        local = local.renewed(asEpoch: former.id.epoch + 1)
        spread(MemberTable.localPlace, at: now)
        effects.append(.changed(.renewed(local, former: former.id)))
    }

    /// Whether a partition seems to have healed just now: members speak that this node had given up.
    ///
    /// Who was held up itself has given them up by mistake.
    private func isReunited(at now: Instant) -> Bool {
        guard let reunion = hearing.lastReunionAt, now.elapsed(since: reunion) < .seconds(10) else {
            return false
        }
        return hearing.lastLongStallAt.map { now.elapsed(since: $0) > Self.forgivenessTime } ?? true
    }

    /// Whether the node misses many answers, and not just because it, or a large part of the cluster, was held up or cut off.
    ///
    /// Then nothing has changed since others gave it up, and it would be given up again.
    private func isStruggling(at now: Instant) -> Bool {
        guard health.score * 2 >= LocalHealth.worstScore,
            table.countDeaths(until: now, within: Self.forgivenessTime) * 4 < liveMemberCount
        else { return false }
        return [hearing.lastLongStallAt, hearing.lastSilenceEndedAt].allSatisfy { end in
            end.map { now.elapsed(since: $0) > Self.forgivenessTime } ?? true
        }
    }

    /// For how long after an interruption it explains what goes wrong.
    private static var forgivenessTime: Duration { .seconds(60) }

    /// Says something that takes precedence over everything that is believed about this node.
    mutating func speakUp(above incarnation: UInt64, at now: Instant) {
        local.incarnation = min(incarnation + 1, Member.maximumIncarnation)
        spread(MemberTable.localPlace, at: now)
    }

    /// Accepts that others have given this node up, until it has been well for a while.
    private mutating func stayAway(
        as incarnation: UInt64, because reason: MemberChange.Reason, at now: Instant,
        into effects: inout MembershipEffects
    ) {
        var member = local.changed(to: .dead)
        member.incarnation = incarnation
        local = member
        hearing.lastChangeAt = now
        statistics.holdDownCount += 1
        spread(MemberTable.localPlace, at: now)
        effects.append(.changed(.died(member, reason)))
    }

    /// Takes part again when the time of staying away is over.
    mutating func endHoldDown(at now: Instant, into effects: inout MembershipEffects) {
        guard let end = holdDown.endsAt else { return }
        // There is nobody left whom the return could disturb, unless this node just does not hear them.
        let isAlone = liveMemberCount == 0 && !table.places.contains { table[$0].isGivenUpBlindly }
        guard end <= now || isAlone else { return }
        if !isAlone { holdDown.requireAnswer(within: configuration.probeInterval * 2, at: now) }
        guard holdDown.endsAt == end else { return }
        holdDown.end(as: local.incarnation, at: now)
        local.state = .alive
        hearing.lastChangeAt = now
        speakUp(above: local.incarnation, at: now)
        effects.append(.changed(.returned(local)))
    }
}

import GridDeterminism
import GridIdentity

/// How this node answers what others say about it: it contradicts, stays away, goes on trial, or takes a new epoch.
struct LocalStanding {
    /// For how long after its first contact a node hears of former processes that nobody has missed yet.
    private static let renewalTime = Duration.seconds(10)
    /// How often a node takes a new epoch: when two processes do share an address, they must not outbid each other for ever.
    private static let maximumRenewalCount: UInt64 = 8

    private var holdDown: HoldDown
    private var trial = Trial(startedAt: .zero)
    private(set) var successor: NodeID?

    init(_ configuration: MembershipConfiguration) {
        holdDown = HoldDown(shortest: configuration.holdDown, longest: configuration.maximumHoldDown)
    }

    var isHeldDown: Bool { holdDown.endsAt != nil }

    var deadline: Instant { min(holdDown.endsAt ?? .distantFuture, trial.endsAt ?? .distantFuture) }

    mutating func start(at now: Instant) { trial = Trial(startedAt: now) }

    mutating func wasAnswered(at now: Instant) { holdDown.wasAnswered(at: now) }

    /// Learns from a probe that failed how well this node hears.
    mutating func probeFailed(missedCount: Int, _ context: inout MembershipContext) {
        if missedCount > 0 { holdDown.probeFailed(at: context.now) }
        guard context.configuration.isLifeguardEnabled else { return }
        // That all who were asked answer in time shows that this node hears well.
        if missedCount > 0 { context.health.worsen(by: missedCount) } else { context.health.improve() }
    }

    /// Whether the node may find others at fault.
    ///
    /// Who is held down has to find out about itself. But when nobody is heard for as long as that takes, it may be the last.
    func mayJudge(_ context: borrowing MembershipContext) -> Bool {
        !isHeldDown || context.hearing.silence(at: context.now) > context.configuration.holdDown
    }

    /// Answers a claim about the name of this node; `isBehind`: whether the node is late with its own work.
    mutating func defend(
        against claim: MemberClaim, from source: ClaimSource, isBehind: Bool,
        _ context: inout MembershipContext
    ) {
        let (member, local, now) = (claim.member, context.local, context.now)
        guard member.id.epoch <= local.id.epoch else { return meetLaterEpoch(member, from: source, &context) }
        guard member.precedence > local.precedence else {
            guard member.state.isDead, member.id == local.id, local.state == .alive,
                context.configuration.isLifeguardEnabled
            else { return }
            // The node may have contradicted a suspicion before it hears that others had given it up meanwhile.
            if !mayReturn(after: member.incarnation, isDeaf: false, context) {
                stayAway(as: local.incarnation, because: .reported, &context)
            } else if holdDown.heardOldVerdict(at: now) {
                stayAway(as: local.incarnation, because: .silent, &context)
            }
            return
        }
        if member.isOnTrial, member.id == local.id, trial.endsAt == nil {
            beginTrial(as: member, &context)
            if member.state == .alive { return }
        }
        guard !PlantedDefect.unrefutedSuspicion.isPlanted else { return }
        switch member.state {
        case .suspect where isHeldDown: return
        case .suspect where claim.accuserCount > 1:
            guard isBehind || context.hearing.wasHeldUp(at: now) || holdDown.mayRefute(at: now) else {
                return
            }
        case .dead, .deaf:
            guard !isHeldDown else {
                // The beginning of a trial may just have raised it.
                return context.local.incarnation = max(context.local.incarnation, member.incarnation)
            }
            let isDeaf = member.state == .deaf
            if !context.isLeaving, context.configuration.isLifeguardEnabled,
                !mayReturn(after: member.incarnation, isDeaf: isDeaf, context)
            {
                return stayAway(as: member.incarnation, because: isDeaf ? .deaf : .reported, &context)
            }
        case .alive, .suspect, .left: break
        }
        context.statistics.refutationCount += 1
        if context.configuration.isLifeguardEnabled { context.health.worsen() }
        holdDown.contradicted(at: now)
        speakUp(above: member.incarnation, &context)
    }

    /// Takes part again when the time of staying away is over, and takes slots when that of the trial is.
    mutating func reachedDeadline(_ context: inout MembershipContext) {
        if let end = holdDown.endsAt { endHoldDown(dueAt: end, &context) }
        guard let end = trial.endsAt, end <= context.now else { return }
        trial.end()
        context.local.isOnTrial = false
        // Who is held down as well says so when it comes back.
        guard !isHeldDown else { return }
        speakUp(above: context.local.incarnation, &context)
        context.emit(.changed(.updated(context.local)))
    }

    /// Gives way to a successor, or takes an epoch above that of a former process, whose place the node would not get otherwise.
    private mutating func meetLaterEpoch(
        _ member: Member, from source: ClaimSource, _ context: inout MembershipContext
    ) {
        if !source.isMemberItself, isFormerProcess(member, context) {
            guard member.id.epoch < .max else { return }
            context.statistics.renewalCount += 1
            context.local = context.local.renewed(asEpoch: member.id.epoch + 1)
            context.spread(MemberTable.localPlace)
            context.emit(.changed(.renewed(context.local, former: member.id)))
        } else if member.id.epoch > successor?.epoch ?? 0 {
            successor = member.id
            context.emit(.changed(.replaced(member, previous: context.local.id)))
        }
    }

    /// Whether a process of this node's name that is said to have started later is a former one, which went by a clock that
    /// was ahead.
    ///
    /// Others have noticed the end of one that is dead or has left. Of one that they have not missed yet they tell a node that
    /// begins to listen at the same address; later it must be a successor.
    private func isFormerProcess(_ member: Member, _ context: borrowing MembershipContext) -> Bool {
        guard context.statistics.renewalCount < Self.maximumRenewalCount else { return false }
        guard member.state.isLive else { return true }
        let sinceContact = context.now.elapsed(since: context.hearing.firstHeardAt ?? context.now)
        return member.address == context.local.address && sinceContact < Self.renewalTime
    }

    /// Others gave the node up as it was in `incarnation`; returns whether it may come back at once.
    private mutating func mayReturn(
        after incarnation: UInt64, isDeaf: Bool, _ context: borrowing MembershipContext
    ) -> Bool {
        holdDown.hearOfDeath(
            of: incarnation, isDeaf: isDeaf, isStruggling: isStruggling(context),
            isPartition: context.hearing.isReunited(at: context.now), at: context.now)
    }

    /// Whether the node misses many answers, and not just because it, or a large part of the cluster, was held up or cut off.
    ///
    /// Then nothing has changed since others gave it up, and it would be given up again.
    private func isStruggling(_ context: borrowing MembershipContext) -> Bool {
        let (table, now) = (context.table, context.now)
        return context.health.score * 2 >= LocalHealth.worstScore && !context.hearing.wasInterrupted(at: now)
            && table.countDeaths(until: now, within: Hearing.forgivenessTime) * 4 < table.liveCount
    }

    /// Says something that takes precedence over everything that is believed about this node.
    private func speakUp(above incarnation: UInt64, _ context: inout MembershipContext) {
        context.local.incarnation = min(incarnation + 1, Member.maximumIncarnation)
        context.spread(MemberTable.localPlace)
    }

    /// Accepts that others have given this node up, until it has been well for a while.
    private func stayAway(
        as incarnation: UInt64, because reason: MemberChange.Reason, _ context: inout MembershipContext
    ) {
        var member = context.local.changed(to: .dead)
        member.incarnation = incarnation
        context.local = member
        context.gossip.liveMembersChanged(at: context.now)
        context.statistics.holdDownCount += 1
        context.spread(MemberTable.localPlace)
        context.emit(.changed(.died(member, reason)))
    }

    private mutating func endHoldDown(dueAt end: Instant, _ context: inout MembershipContext) {
        let now = context.now
        // There is nobody left whom the return could disturb, unless this node just does not hear them.
        let isAlone = context.table.liveCount == 0 && context.table.blindlyGivenUp.isEmpty
        guard end <= now || isAlone else { return }
        if !isAlone { holdDown.requireAnswer(within: context.configuration.probeInterval * 2, at: now) }
        guard holdDown.endsAt == end else { return }
        holdDown.end(as: context.local.incarnation, at: now)
        context.local.state = .alive
        context.gossip.liveMembersChanged(at: now)
        speakUp(above: context.local.incarnation, &context)
        context.emit(.changed(.returned(context.local)))
    }

    /// Accepts that others remember how often processes of this node's name have ended, as they say in `claim`.
    private mutating func beginTrial(as claim: Member, _ context: inout MembershipContext) {
        context.local.relapseCount = claim.relapseCount
        context.local.isOnTrial = trial.begin(
            relapseCount: claim.relapseCount, shortest: context.configuration.holdDown,
            longest: context.configuration.maximumHoldDown, at: context.now)
        speakUp(above: claim.incarnation, &context)
        context.emit(.changed(.updated(context.local)))
    }

    func checkInvariants(against local: Member) {
        precondition(local.state == .left || isHeldDown == (local.state == .dead), "\(local) is held down")
    }
}

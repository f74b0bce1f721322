import GridDeterminism
import GridIdentity

/// This node's reaction to claims about itself: refutation, hold-down, quarantine (``Trial``) or a new epoch.
struct LocalStanding {
    /// For how long after its first contact this node takes a live member with its name and address for its predecessor.
    private static let renewalTime = Duration.seconds(10)
    /// Limits how often a node takes a new epoch, so that two processes with one address do not raise their epochs for ever.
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

    /// Updates the hold-down and the local health after a failed probe in which `missedCount` expected replies did not arrive.
    mutating func probeFailed(missedCount: Int, _ context: inout MembershipContext) {
        if missedCount > 0 { holdDown.probeFailed(at: context.now) }
        guard context.configuration.isLifeguardEnabled else { return }
        // If every helper replied in time, this node's own connectivity is good.
        if missedCount > 0 { context.health.worsen(by: missedCount) } else { context.health.improve() }
    }

    /// Whether this node may suspect other members and declare them dead.
    ///
    /// A held-down node may not, unless it has received nothing for the length of a hold-down: then it may be the last one running.
    func mayJudge(_ context: borrowing MembershipContext) -> Bool {
        !isHeldDown || context.hearing.silence(at: context.now) > context.configuration.holdDown
    }

    /// Reacts to a claim about this node's name; `isBehind` means that this node has stalled and its timers are overdue.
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
            // This node may have refuted a suspicion before learning that other members had already declared it dead.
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
                // Starting a quarantine above may already have raised the incarnation.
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

    /// Ends the hold-down and the quarantine when their times are over, and announces the change.
    mutating func reachedDeadline(_ context: inout MembershipContext) {
        if let end = holdDown.endsAt { endHoldDown(dueAt: end, &context) }
        guard let end = trial.endsAt, end <= context.now else { return }
        trial.end()
        context.local.isOnTrial = false
        // A node that is also held down announces the end of its quarantine when it rejoins.
        guard !isHeldDown else { return }
        speakUp(above: context.local.incarnation, &context)
        context.emit(.changed(.updated(context.local)))
    }

    /// Handles a higher epoch of this node's name: records a successor, or takes an epoch above a predecessor's to replace it.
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

    /// Whether `member`, which has this node's name and a higher epoch, is a predecessor whose clock was ahead.
    ///
    /// It is if it is dead or has left. If the cluster still considers it live, it must have this node's address and be reported
    /// soon after this node's first contact; otherwise it is a successor.
    private func isFormerProcess(_ member: Member, _ context: borrowing MembershipContext) -> Bool {
        guard context.statistics.renewalCount < Self.maximumRenewalCount else { return false }
        guard member.state.isLive else { return true }
        let sinceContact = context.now.elapsed(since: context.hearing.firstHeardAt ?? context.now)
        return member.address == context.local.address && sinceContact < Self.renewalTime
    }

    /// Records that this node was declared dead in `incarnation`; returns whether it may rejoin at once.
    private mutating func mayReturn(
        after incarnation: UInt64, isDeaf: Bool, _ context: borrowing MembershipContext
    ) -> Bool {
        holdDown.hearOfDeath(
            of: incarnation, isDeaf: isDeaf, isStruggling: isStruggling(context),
            isPartition: context.hearing.isReunited(at: context.now), at: context.now)
    }

    /// Whether this node misses many replies, other than because it or a large part of the cluster was stalled or cut off.
    ///
    /// If so, the cause of its death persists, and it would be declared dead again.
    private func isStruggling(_ context: borrowing MembershipContext) -> Bool {
        let (table, now) = (context.table, context.now)
        return context.health.score * 2 >= LocalHealth.worstScore && !context.hearing.wasInterrupted(at: now)
            && table.countDeaths(until: now, within: Hearing.forgivenessTime) * 4 < table.liveCount
    }

    /// Raises this node's incarnation above `incarnation` and gossips it, which overrides earlier claims about this node.
    private func speakUp(above incarnation: UInt64, _ context: inout MembershipContext) {
        context.local.incarnation = min(incarnation + 1, Member.maximumIncarnation)
        context.spread(MemberTable.localPlace)
    }

    /// Marks this node as dead in its own view for the hold-down, and gossips that.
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
        // With no live member left, rejoining disturbs no one, unless the members only seem dead because this node is cut off.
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

    /// Starts the quarantine that other members have imposed in `claim`, because processes of this node's name keep crashing.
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

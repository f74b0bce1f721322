import GridDeterminism
import GridIdentity

/// Which claims reach the view, and who speaks that should not: members that were given up, and processes whose name or
/// address another one has.
///
/// Such a speaker is told at once what is believed. If it goes on as before, it either does not hear, or two processes
/// really share one name; both are worth knowing. Everything here is bounded: what does not fit is noticed when it
/// speaks again.
struct ClaimScreen {
    /// What is to be done with a claim.
    enum Ruling: Hashable {
        case ignore
        /// The answer of the member at a place settles it.
        case probe(Int)
        /// It is about this node.
        case defend
        /// Merge it into what is `known` at a place, after the member at `displacing` has given up the address.
        case merge(MemberClaim, known: Int?, displacing: Int? = nil)
    }

    /// What is to be done about a member that was given up and speaks as if nothing had happened.
    enum Insistence: Sendable {
        /// It has to be told.
        case unaware
        /// It was told just now, and may take its time.
        case told
        /// It was told and goes on as before.
        case deaf
    }

    /// What a member that was given up has been told.
    private struct Notice: Sendable {
        let id: NodeID
        let incarnation: UInt64
        let toldAt: Instant
    }

    /// A process that speaks under a name that is not its own.
    private struct Contest: Sendable {
        let claimant: Member
        let since: Instant
        var latestAt: Instant
        var isReported = false
    }

    private static let capacity = 32
    /// How long a member may take to react to what it is told.
    private static let reactionTime = Duration.seconds(2)
    /// Whoever was told longer ago is told again before it counts as deaf.
    private static let noticeMemory = Duration.seconds(60)
    /// For how long what was sent before a process ended may still arrive.
    private static let contestTime = Duration.seconds(5)
    /// Who is not heard for longer has given in; what comes later is another matter.
    private static let contestPause = Duration.seconds(60)
    private static let greatestIncarnationStep: UInt64 = 1 << 20

    /// The oldest first.
    private var notices: [Notice] = []
    private var contests: [Contest] = []

    mutating func rule(on claim: MemberClaim, from source: ClaimSource, _ context: inout MembershipContext)
        -> Ruling
    {
        let (table, known) = (context.table, context.table.place(named: claim.member.id.name))
        guard isPlausible(claim.member, from: source, known: known.map { table[$0].member }) else {
            context.statistics.implausibleClaimCount += 1
            guard claim.member.state.isLive, let known, known != MemberTable.localPlace else {
                return .ignore
            }
            return .probe(known)
        }
        guard known != MemberTable.localPlace else { return .defend }
        var claim = claim
        if source == .list, claim.member.state.isDead, let known, table[known].member.state.isLive {
            // The list may come from the other side of a partition. The member gets the chance to refute, and its
            // higher incarnation then convinces the sender too.
            claim = MemberClaim(claim.member.changed(to: .suspect))
        }
        guard claim.member.state.isLive, table.believes(claim, overMemberAt: known),
            let holder = table.holder(of: claim.member.address), holder != known
        else { return .merge(claim, known: known) }
        return contestAddress(of: holder, by: claim.member, from: source, &context)
            ?? .merge(claim, known: known, displacing: holder)
    }

    /// Looks whether whoever spoke is who it says it is, at `place`; for one that was given up, returns what it needs.
    mutating func check(speaker: Member, at place: Int, _ context: inout MembershipContext) -> Insistence? {
        let known = context.table[place].member
        if known.id != speaker.id || (known.address != speaker.address && known.state.isLive) {
            noticeContest(of: place, by: speaker, &context)
        } else if known.state == .left, speaker.state == .alive,
            let holder = context.table.holder(of: speaker.address), holder != place
        {
            // It had to give up its address to who answers there, and goes on all the same.
            noticeContest(of: holder, by: speaker, &context)
        } else if known.state.isDead, speaker.state == .alive, !context.isLeaving {
            return heard(givenUp: speaker, at: context.now)
        }
        return nil
    }

    /// Counts a process that speaks although another one has its name or address, and reports it if it goes on.
    mutating func noticeContest(of place: Int, by claimant: Member, _ context: inout MembershipContext) {
        context.statistics.nameConflictCount += 1
        guard heard(contesting: claimant, at: context.now) else { return }
        context.emit(.changed(.contested(context.table[place].member, claimant: claimant)))
    }

    /// Whether a member can have come as far as is said: nobody contradicts a million times in a row.
    ///
    /// Otherwise one wrong message could say something about a member that it can never contradict. One that had to contradict
    /// such a message is further than others can believe, until it answers them or, to whom it is new, speaks for itself.
    private func isPlausible(_ member: Member, from source: ClaimSource, known: Member?) -> Bool {
        guard source != .resident else { return true }
        guard let known, known.id == member.id else {
            return source == .subject || member.incarnation <= Self.greatestIncarnationStep
        }
        return member.incarnation <= known.incarnation + Self.greatestIncarnationStep
    }

    /// What is done instead of giving `member` the address of the live member at `place`; `nil` when it may have it.
    ///
    /// The address belongs to who answers there. So before a member that is well loses it, something is sent there, and likewise
    /// when somebody speaks for itself whose epoch is older: a process that was given a wrong address puts nobody out. The
    /// loser is not reported to others: whoever hears of the winner finds out the same.
    private mutating func contestAddress(
        of place: Int, by member: Member, from source: ClaimSource, _ context: inout MembershipContext
    ) -> Ruling? {
        let holder = context.table[place].member
        let isNewer = (member.id.epoch, member.id) > (holder.id.epoch, holder.id)
        guard place != MemberTable.localPlace, isNewer || source.isMemberItself else {
            context.statistics.addressConflictCount += 1
            noticeContest(of: place, by: member, &context)
            return .ignore
        }
        if source == .resident || (isNewer && holder.state != .alive) { return nil }
        noticeContest(of: place, by: member, &context)
        context.emit(.distrust(member.address))
        return .probe(place)
    }

    /// Notes that a member speaks that was given up; unless it was told just now, it has to be told.
    private mutating func heard(givenUp member: Member, at now: Instant) -> Insistence {
        let known = notices.firstIndex { $0.id == member.id }
        var former: Notice?
        if let index = known ?? (notices.count < Self.capacity ? nil : 0) {
            guard now.elapsed(since: notices[index].toldAt) >= Self.reactionTime else { return .told }
            former = notices.remove(at: index)
        }
        notices.append(Notice(id: member.id, incarnation: member.incarnation, toldAt: now))
        guard let former, former.id == member.id, former.incarnation == member.incarnation,
            now.elapsed(since: former.toldAt) <= Self.noticeMemory
        else { return .unaware }
        return .deaf
    }

    /// Notes that `claimant` claims a name or an address that another process has; returns whether that has to be reported.
    private mutating func heard(contesting claimant: Member, at now: Instant) -> Bool {
        contests.removeAll { now.elapsed(since: $0.latestAt) > Self.contestPause }
        guard
            let index = contests.firstIndex(where: {
                $0.claimant.id.hasSameName(as: claimant.id) && $0.claimant.address == claimant.address
            })
        else {
            if contests.count < Self.capacity {
                contests.append(Contest(claimant: claimant, since: now, latestAt: now))
            }
            return false
        }
        contests[index].latestAt = now
        guard !contests[index].isReported, now.elapsed(since: contests[index].since) >= Self.contestTime
        else { return false }
        contests[index].isReported = true
        return true
    }

    func checkInvariants() {
        precondition(notices.count <= Self.capacity, "\(notices.count) notices are too many")
        precondition(contests.count <= Self.capacity, "\(contests.count) contests are too many")
    }
}

import GridDeterminism
import GridIdentity

/// Filters claims before they reach the view, and detects messages from members that were declared dead and from processes
/// whose name or address belongs to another member.
///
/// Such a sender is sent this node's record of it at once. If it continues unchanged, it either receives no messages, or two
/// processes really share one name; both cases are reported. The lists here are bounded: a sender that does not fit is
/// noticed when it sends again.
struct ClaimScreen {
    /// What is to be done with a claim.
    enum Ruling: Hashable {
        case ignore
        /// Probe the member at this place, whose answer decides whether the claim is true.
        case probe(Int)
        /// The claim is about this node, which may have to refute it.
        case defend
        /// Merge the claim into the record at the place `known`, after marking the member at `displacing`, which had the address, as left.
        case merge(MemberClaim, known: Int?, displacing: Int? = nil)
    }

    /// The status of a member that was declared dead but still describes itself as alive.
    enum Insistence: Sendable {
        /// The member has to be notified of its death.
        case unaware
        /// The member was notified just now, and still has time to react.
        case told
        /// The member was notified and has not reacted.
        case deaf
    }

    /// The record that a member was notified of its death.
    private struct Notice: Sendable {
        let id: NodeID
        let incarnation: UInt64
        let toldAt: Instant
    }

    /// A conflict: a process uses a name or address that belongs to another member.
    private struct Contest: Sendable {
        let claimant: Member
        let since: Instant
        var latestAt: Instant
        var isReported = false
    }

    private static let capacity = 32
    /// How long a member may take to react to the notice of its death.
    private static let reactionTime = Duration.seconds(2)
    /// A member that was notified longer ago than this is notified again before it counts as deaf.
    private static let noticeMemory = Duration.seconds(60)
    /// How long a conflict must last to be reported, because messages can still arrive after their sender has exited.
    private static let contestTime = Duration.seconds(5)
    /// A conflict is over when the claimant has been silent for this long; a later message starts a new one.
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

    /// Checks a sender against its record at `place` and notes conflicts; returns its status if it was declared dead but claims to be alive.
    mutating func check(speaker: Member, at place: Int, _ context: inout MembershipContext) -> Insistence? {
        let known = context.table[place].member
        if known.id != speaker.id || (known.address != speaker.address && known.state.isLive) {
            noticeContest(of: place, by: speaker, &context)
        } else if known.state == .left, speaker.state == .alive,
            let holder = context.table.holder(of: speaker.address), holder != place
        {
            // The sender lost its address to the member that answers there, but still uses it.
            noticeContest(of: holder, by: speaker, &context)
        } else if known.state.isDead, speaker.state == .alive, !context.isLeaving {
            return heard(givenUp: speaker, at: context.now)
        }
        return nil
    }

    /// Counts a conflict over the name or address of the member at `place`, and reports it if it persists.
    mutating func noticeContest(of place: Int, by claimant: Member, _ context: inout MembershipContext) {
        context.statistics.nameConflictCount += 1
        guard heard(contesting: claimant, at: context.now) else { return }
        context.emit(.changed(.contested(context.table[place].member, claimant: claimant)))
    }

    /// Whether the claimed incarnation is plausible: no member refutes a million suspicions in a row.
    ///
    /// Otherwise one wrong message could carry the maximum incarnation, which the member could never refute. An implausible one is
    /// accepted only from the member itself: in its answer to a probe, or in any message if its process is new to this node.
    private func isPlausible(_ member: Member, from source: ClaimSource, known: Member?) -> Bool {
        guard source != .resident else { return true }
        guard let known, known.id == member.id else {
            return source == .subject || member.incarnation <= Self.greatestIncarnationStep
        }
        return member.incarnation <= known.incarnation + Self.greatestIncarnationStep
    }

    /// Decides whether `member` may take the address of the live member at `place`; returns `nil` if so, or else what to do instead.
    ///
    /// An address belongs to the process that answers there. So this node probes the address before an unsuspected member loses it,
    /// and also when a sender with an older epoch claims it; a process with a misconfigured address thus displaces no member. The
    /// displaced member is not gossiped, because every node that learns of the new holder comes to the same result.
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

    /// Records a message from a member that was declared dead, and returns whether it needs a notice, has just had one, or is deaf.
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

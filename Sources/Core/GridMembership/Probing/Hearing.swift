import GridDeterminism
import GridIdentity

/// What this node hears, and from whom it should not hear: members that were given up, and processes whose name another
/// one has.
///
/// Such a speaker is told at once what is believed. If it goes on as before, it either does not hear, or two processes
/// really share one name; both are worth knowing. Everything here is bounded: what does not fit is noticed when it
/// speaks again.
struct Hearing: Sendable {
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

    /// When any member was heard for the first time.
    var firstHeardAt: Instant?
    /// When any member was last heard.
    var lastHeardAt = Instant.zero
    /// When a member last contradicted several others that did not reach it.
    var lastSharedDoubtAt: Instant?
    /// When somebody was last heard after nobody had been for a while.
    var lastSilenceEndedAt: Instant?
    /// When a member last turned out to run that this node had given up, and not because it was cut off.
    var lastReunionAt: Instant?
    /// When this node was last held up itself.
    var lastStallAt: Instant?
    /// When that was last so long that others, or this node, could give somebody up meanwhile.
    var lastLongStallAt: Instant?
    /// No member was given up later than this while nobody was heard; `nil` when none was.
    var lastBlindVerdictAt: Instant?
    /// When the set of live members last changed.
    var lastChangeAt = Instant.zero
    /// Which members in a row saw the same as this node, since there was news to tell.
    var agreements: [NodeAddress] = []
    /// When views may be compared again.
    var nextComparisonAt = Instant.zero

    /// The oldest first.
    private var notices: [Notice] = []
    private var contests: [Contest] = []

    /// Notes that a member speaks that was given up; unless it was told just now, it has to be told.
    mutating func heard(givenUp member: Member, at now: Instant) -> Insistence {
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
    mutating func heard(contesting claimant: Member, at now: Instant) -> Bool {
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
}

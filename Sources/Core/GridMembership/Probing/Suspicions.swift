import GridDeterminism
import GridIdentity

/// The members that are suspected: how long each has to refute, and whether this node may then declare it dead.
struct Suspicions {
    /// What is to be done about a suspected member.
    enum Verdict: Hashable {
        case wait
        /// The suspicion has too few observers, so probe the member: either this node and its helpers become observers, or the
        /// member finally learns of the suspicion.
        case probe
        case declareDead(MemberChange.Reason)
    }

    private var suspicions: [Suspicion] = []
    /// When a member last refuted a suspicion that had several observers.
    private var lastSharedDoubtAt: Instant?
    /// An upper bound for the time of the deaths that this node declared while it was cut off; `nil` if there are none.
    private var lastBlindVerdictAt: Instant?

    var count: Int { suspicions.count }

    var deadline: Instant { suspicions.reduce(.distantFuture) { min($0, min($1.deadline, $1.nextPing)) } }

    /// Ends the suspicion of the member at `place`, and begins one if it is now believed to be suspected.
    mutating func memberChanged(at place: Int, _ context: borrowing MembershipContext) {
        suspicions.removeAll { $0.place == place }
        guard context.table[place].member.state == .suspect, !context.isLeaving else { return }
        suspicions.append(Suspicion(of: place, at: context.now))
        setDeadline(at: count - 1, context)
    }

    /// Adds `accusers`, this node among them, to the observers of the suspected member at `place`.
    mutating func confirm(_ place: Int, by accusers: AccuserSet, _ context: borrowing MembershipContext) {
        guard let index = index(of: place) else { return }
        suspicions[index].join(accusers, at: context.now)
        if context.configuration.isLifeguardEnabled { schedulePing(at: index, context) }
        setDeadline(at: index, context)
    }

    /// Gives the members more time, because this node may have missed their answers for `duration`.
    mutating func postpone(by duration: Duration, at now: Instant) {
        for index in suspicions.indices { suspicions[index].postpone(by: duration, at: now) }
    }

    mutating func removeAll() { suspicions.removeAll() }

    /// Records that a member has refuted a suspicion that had several observers.
    mutating func refutedSharedDoubt(at now: Instant) { lastSharedDoubtAt = now }

    /// Whether a suspicion with several observers is pending, or was refuted within `duration`.
    func hasSharedDoubt(in table: MemberTable, within duration: Duration, at now: Instant) -> Bool {
        lastSharedDoubtAt.map { now.elapsed(since: $0) < duration } ?? false
            || suspicions.contains { table[$0.place].accuserCount > 1 }
    }

    /// The places of the members that have to be asked again, or whose time is over.
    func due(at now: Instant) -> [Int] {
        suspicions.filter { min($0.deadline, $0.nextPing) <= now }.map(\.place)
    }

    /// Pings a suspected member again, or decides what to do if its suspicion has timed out.
    mutating func pursue(_ place: Int, by local: borrowing LocalStanding, _ context: inout MembershipContext)
        -> Verdict
    {
        guard let index = index(of: place) else { return .wait }
        let now = context.now
        guard suspicions[index].deadline <= now else {
            schedulePing(at: index, context)
            context.send(.ping(sequence: context.takeSequence()), toMemberAt: place)
            return .wait
        }
        guard context.configuration.isLifeguardEnabled else { return .declareDead(.silent) }
        guard local.mayJudge(context) else {
            suspicions[index].deadline = now + context.configuration.suspicionTimeout
            return .wait
        }
        let (table, accuserCount) = (context.table, suspicions[index].accusers.count)
        // The cluster size includes the members that this node declared dead while cut off, and this node while it is held down.
        let memberCount = table.liveCount + table.blindlyGivenUp.count + (local.isHeldDown ? 1 : 0)
        let isCutOff = context.hearing.isCutOff(at: now)
        let sufficesAlone = isCutOff ? count == table.livePeerCount : memberCount < 4
        guard accuserCount >= (sufficesAlone ? 1 : 2) else {
            suspicions[index].deadline = now + context.configuration.probeInterval * context.health.multiplier
            return .probe
        }
        return .declareDead(isCutOff ? .cutOff : table[place].isRefusing(at: now) ? .refused : .silent)
    }

    /// Marks the death of the member at `place` as declared while this node was cut off, and keeps it out of gossip.
    mutating func gaveUpBlindly(_ place: Int, _ context: inout MembershipContext) {
        context.table.update(place) { $0.isGivenUpBlindly = true }
        context.gossip.remove(place)
        lastBlindVerdictAt = context.now
    }

    /// Returns the places of the members that this node declared dead after `instant` while it was cut off.
    ///
    /// `instant` is when this node learned of the peer that it now hears. Earlier deaths stand, as that peer proves nothing about them.
    mutating func takeBlindVerdicts(after instant: Instant, in table: MemberTable) -> [Int] {
        guard let latest = lastBlindVerdictAt, instant < latest else { return [] }
        let places = table.blindlyGivenUp
        let later = places.filter { table.wasGivenUp($0, after: instant) }
        lastBlindVerdictAt = later.count < places.count ? instant : nil
        return later
    }

    private func index(of place: Int) -> Int? { suspicions.firstIndex { $0.place == place } }

    /// Schedules the next ping of a suspect, later when many members are suspected, so that the total ping rate stays bounded.
    private mutating func schedulePing(at index: Int, _ context: borrowing MembershipContext) {
        let pause = max(context.configuration.minimumProbeTimeout, context.configuration.gossipInterval)
        suspicions[index].nextPing = context.now + pause * max(1, count / 8)
    }

    /// Sets the deadline of a suspicion from the number of its observers.
    ///
    /// A node that is not an observer uses the longest timeout, so that the observers decide first.
    private mutating func setDeadline(at index: Int, _ context: borrowing MembershipContext) {
        let timeout = context.configuration.suspicionTimeout(
            liveMemberCount: max(1, context.table.liveCount), accusers: suspicions[index].accusers)
        suspicions[index].deadline = suspicions[index].startedAt + timeout
    }

    func checkInvariants(against table: MemberTable) {
        let isLeaving = table[MemberTable.localPlace].member.state == .left
        let suspects = isLeaving ? [] : table.places.filter { table[$0].member.state == .suspect }
        precondition(count == suspects.count, "\(count) suspicions of \(suspects)")
        for place in suspects {
            precondition(index(of: place) != nil, "\(table[place].member) lacks its suspicion")
        }
    }
}

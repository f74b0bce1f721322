import GridDeterminism
import GridIdentity

/// The news that this node passes on: what goes into the next message, when the next round is due, and when to stop.
struct Gossip {
    /// While there is more news than this, what lists say is left for others to find out by themselves.
    static let busyRumorCount = 64
    /// How many members in a row have to see the same, if there are so many.
    private static let sufficientAgreementCount = 3

    private let configuration: MembershipConfiguration
    private var rumors: RumorQueue
    /// The claims of the message that is being made.
    private var claims = ClaimsWriter()
    /// Which members in a row saw the same as this node, since there was news to tell.
    private var agreements: [NodeAddress] = []
    /// News is not told earlier than this, so that the gossip interval holds also when news trickles in.
    private var pausesUntil = Instant.zero
    /// When the set of live members last changed.
    private var lastChangeAt = Instant.zero
    /// When news is told next.
    private(set) var deadline = Instant.distantFuture

    init(_ configuration: MembershipConfiguration) {
        self.configuration = configuration
        rumors = RumorQueue(capacity: configuration.maximumRumorCount)
    }

    var rumorCount: Int { rumors.count }

    func hasNews(about place: Int) -> Bool { rumors.contains(place) }

    /// Lets news about a member be told soon: after a short moment in which more may come in.
    mutating func insert(_ place: Int, isSuspicion: Bool, at now: Instant) {
        rumors.insert(place, isSuspicion: isSuspicion)
        agreements.removeAll()
        if deadline == .distantFuture { deadline = max(pausesUntil, now + configuration.gossipInterval / 4) }
    }

    mutating func remove(_ place: Int) { rumors.remove(place) }

    /// The claims for one message: about `first` in any case, then news in order until the message is full.
    mutating func takeClaims(
        beginningWith first: Int?, from table: MemberTable, byteLimit: Int, at now: Instant
    ) -> ClaimsWriter {
        claims.removeAll()
        if let first { _ = claims.append(table.claim(at: first, at: now), byteLimit: byteLimit) }
        let untold = (0..<rumors.count).first { index in
            rumors[index] != first
                && !claims.append(table.claim(at: rumors[index], at: now), byteLimit: byteLimit)
        }
        rumors.recordTransmission(ofFirst: untold ?? rumors.count, limit: transmissionLimit(in: table))
        return claims
    }

    /// Notes that news was told, and lets the rest be told after the interval.
    mutating func endRound(hadListeners: Bool, at now: Instant) {
        pausesUntil = now + configuration.gossipInterval
        deadline = hadListeners && !rumors.isEmpty ? pausesUntil : .distantFuture
    }

    /// Counts news that comes back from others as told: the more often that happens, the more members know it.
    ///
    /// Source: Demers et al., "Epidemic Algorithms for Replicated Database Maintenance" (PODC 1987), section 1.4,
    /// "feedback" and "counter".
    mutating func heardAgain(_ member: Member, at place: Int, in table: MemberTable) {
        guard !rumors.isEmpty, rumors.count <= Self.busyRumorCount,
            member.precedence == table[place].member.precedence
        else { return }
        rumors.recordHearing(of: place, limit: transmissionLimit(in: table))
    }

    /// Tells no more what several members in a row knew, because then everybody does.
    ///
    /// Only suspicions are no part of a view.
    mutating func heardAgreement(from address: NodeAddress, with table: MemberTable) {
        guard !rumors.isEmpty else { return }
        // One that was held up answers many questions at once.
        if !agreements.contains(address) { agreements.append(address) }
        guard agreements.count >= min(Self.sufficientAgreementCount, table.liveCount - 1) else { return }
        agreements.removeAll()
        rumors.removeAll { table[$0].member.state != .suspect }
    }

    /// Notes that a member sees others, `theirCount` in all; returns whether gossip alone will not mend that.
    mutating func heardDisagreement(_ theirCount: Int, ownCount: Int, at now: Instant) -> Bool {
        agreements.removeAll()
        // News about a few members spreads by itself, within about twice the logarithm of their number in rounds; news
        // about many does not fit into messages.
        let quietTime = configuration.gossipInterval * (2 * (Int.bitWidth - ownCount.leadingZeroBitCount))
        return rumors.count > Self.busyRumorCount || abs(theirCount - ownCount) > 4 + ownCount / 16
            || now.elapsed(since: lastChangeAt) >= quietTime
    }

    mutating func liveMembersChanged(at now: Instant) { lastChangeAt = now }

    /// How often one piece of news is told; the node itself counts also when it leaves.
    private func transmissionLimit(in table: MemberTable) -> Int {
        configuration.transmissionLimit(liveMemberCount: table.livePeerCount + 1)
    }

    func checkInvariants() {
        precondition(rumors.count <= configuration.maximumRumorCount, "news about \(rumors.count) members")
        precondition(agreements.count < Self.sufficientAgreementCount, "\(agreements) agree in vain")
    }
}

import GridDeterminism
import GridIdentity

/// The updates (rumors) that this node gossips: which go into the next message, when the next round is due, and when to stop.
struct Gossip {
    /// The queue length from which members that this node learns of by push-pull are not gossiped; peers find them by their own exchanges.
    static let busyRumorCount = 64
    /// How many peers in a row must report this node's view before gossip stops; a small cluster needs fewer.
    private static let sufficientAgreementCount = 3

    private let configuration: MembershipConfiguration
    private var rumors: RumorQueue
    /// The claims of the message that is being made.
    private var claims = ClaimsWriter()
    /// The consecutive peers that have reported the same view as this node's since the last update was queued.
    private var agreements: [NodeAddress] = []
    /// The earliest time of the next round, so that the gossip interval also holds when updates trickle in.
    private var pausesUntil = Instant.zero
    /// When the set of live members last changed.
    private var lastChangeAt = Instant.zero
    /// When the next gossip round is due.
    private(set) var deadline = Instant.distantFuture

    init(_ configuration: MembershipConfiguration) {
        self.configuration = configuration
        rumors = RumorQueue(capacity: configuration.maximumRumorCount)
    }

    var rumorCount: Int { rumors.count }

    func hasRumor(about place: Int) -> Bool { rumors.contains(place) }

    /// Queues an update about the member at `place`, and schedules a round after a short delay in which more updates may arrive.
    mutating func insert(_ place: Int, isSuspicion: Bool, at now: Instant) {
        rumors.insert(place, isSuspicion: isSuspicion)
        agreements.removeAll()
        if deadline == .distantFuture { deadline = max(pausesUntil, now + configuration.gossipInterval / 4) }
    }

    mutating func remove(_ place: Int) { rumors.remove(place) }

    /// Returns the claims for one message: the one about the member at `first`, then queued updates until the message is full.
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

    /// Ends a gossip round, and schedules the next one if updates remain and there are peers to send them to.
    mutating func endRound(hadListeners: Bool, at now: Instant) {
        pausesUntil = now + configuration.gossipInterval
        deadline = hadListeners && !rumors.isEmpty ? pausesUntil : .distantFuture
    }

    /// Counts a queued update that a peer gossips back as one transmission, because it shows that the update is spreading.
    ///
    /// Source: Demers et al., "Epidemic Algorithms for Replicated Database Maintenance" (PODC 1987), section 1.4,
    /// "feedback" and "counter".
    mutating func heardAgain(_ member: Member, at place: Int, in table: MemberTable) {
        guard !rumors.isEmpty, rumors.count <= Self.busyRumorCount,
            member.precedence == table[place].member.precedence
        else { return }
        rumors.recordHearing(of: place, limit: transmissionLimit(in: table))
    }

    /// Records that a peer has the same view, and drops the queued updates once several peers in a row do, as all then know them.
    ///
    /// Suspicions stay queued, because the view fingerprint does not cover them.
    mutating func heardAgreement(from address: NodeAddress, with table: MemberTable) {
        guard !rumors.isEmpty else { return }
        // Each peer counts once, because a peer that was stalled answers many pings at once.
        if !agreements.contains(address) { agreements.append(address) }
        guard agreements.count >= min(Self.sufficientAgreementCount, table.liveCount - 1) else { return }
        agreements.removeAll()
        rumors.removeAll { table[$0].member.state != .suspect }
    }

    /// Records that a peer has a different view with `theirCount` live members; returns whether a push-pull exchange is needed.
    mutating func heardDisagreement(_ theirCount: Int, ownCount: Int, at now: Instant) -> Bool {
        agreements.removeAll()
        // Updates about a few members spread by gossip within about 2 × log2(cluster size) rounds; updates about many members do
        // not fit into the messages.
        let quietTime = configuration.gossipInterval * (2 * (Int.bitWidth - ownCount.leadingZeroBitCount))
        return rumors.count > Self.busyRumorCount || abs(theirCount - ownCount) > 4 + ownCount / 16
            || now.elapsed(since: lastChangeAt) >= quietTime
    }

    mutating func liveMembersChanged(at now: Instant) { lastChangeAt = now }

    /// How many times one update is gossiped; the cluster size includes this node even while it is leaving.
    private func transmissionLimit(in table: MemberTable) -> Int {
        configuration.transmissionLimit(liveMemberCount: table.livePeerCount + 1)
    }

    func checkInvariants() {
        precondition(rumors.count <= configuration.maximumRumorCount, "news about \(rumors.count) members")
        precondition(agreements.count < Self.sufficientAgreementCount, "\(agreements) agree in vain")
    }
}

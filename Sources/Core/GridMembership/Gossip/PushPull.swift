import GridDeterminism
import GridIdentity

/// The exchange by which two members repair the differences between their views that gossip has missed.
///
/// Every answer to a ping carries the fingerprint of its sender's view. When that differs from this node's for longer
/// than gossip takes to spread, the two nodes exchange only the parts of their views that differ:
///
///     request: fingerprints of the parts ──▶
///                                        ◀── reply: everything known in the parts that differ
///     remainder: what the other lacks    ──▶
struct PushPull {
    /// When views may be compared again.
    private var nextRequestAt = Instant.zero

    /// Compares a peer's view with this node's, and starts an exchange if gossip is unlikely to repair a difference.
    mutating func compare(
        with view: ViewFingerprint, _ theirCount: Int, of address: NodeAddress,
        _ context: inout MembershipContext
    ) {
        guard !context.isLeaving else { return }
        let ownCount = context.table.liveCount
        if view == context.table.fingerprint {
            context.gossip.heardAgreement(from: address, with: context.table)
        } else if context.gossip.heardDisagreement(theirCount, ownCount: ownCount, at: context.now) {
            requestIfDue(from: address, &context)
        }
    }

    /// Starts an exchange, unless this node is leaving or has started one with any peer within the comparison interval.
    mutating func requestIfDue(from address: NodeAddress, _ context: inout MembershipContext) {
        if context.now >= nextRequestAt, !context.isLeaving { request(from: address, &context) }
    }

    /// Starts an exchange with the node at `address`.
    mutating func request(from address: NodeAddress, _ context: inout MembershipContext) {
        nextRequestAt = context.now + context.configuration.comparisonInterval
        context.statistics.comparisonCount += 1
        let partCount = context.table.partCount
        let parts = partCount > 1 ? context.table.partFingerprints(partCount) : []
        context.send(.pushPullRequest(view: context.table.fingerprint, parts: parts), .init(), to: address)
    }

    /// Answers a request with this node's claims about all members in the parts that differ.
    func reply(
        to view: ViewFingerprint, _ parts: [UInt64], of address: NodeAddress,
        _ context: inout MembershipContext
    ) {
        var differing = PartSet(partCount: max(1, parts.count))
        var claims = ClaimsWriter()
        if view != context.table.fingerprint {
            let own = context.table.partFingerprints(differing.partCount)
            for part in own.indices where parts.isEmpty || parts[part] != own[part] { differing.insert(part) }
            claims = list(differing, &context) { _ in true }
        }
        context.send(.pushPullReply(differing: differing), claims, to: address)
    }

    /// Sends the claims in the differing parts that are missing or outdated in `told`, the claims of the peer's reply.
    func tellRemainder(
        in differing: PartSet, after told: [MemberClaim], to address: NodeAddress,
        _ context: inout MembershipContext
    ) {
        guard !differing.isEmpty else { return }
        var isKnown = [Bool](repeating: false, count: context.table.placeCount)
        for claim in told {
            guard let place = context.table.place(named: claim.member.id.name) else { continue }
            isKnown[place] = context.table[place].member.precedence <= claim.member.precedence
        }
        let claims = list(differing, &context) { !isKnown[$0] }
        if claims.byteCount > 0 { context.send(.pushPullRemainder, claims, to: address) }
    }

    /// Encodes this node's claims about the members in `parts` whose places satisfy `isWanted`.
    ///
    /// A list that exceeds the largest message begins at a random member, so that repeated exchanges cover it.
    private func list(
        _ parts: PartSet, _ context: inout MembershipContext, where isWanted: (Int) -> Bool
    ) -> ClaimsWriter {
        let table = context.table
        let start = context.random.next(below: table.count)
        let byteLimit = context.claimsByteLimit(within: MembershipMessage.maximumByteCount)
        var claims = ClaimsWriter()
        for place in table.places[start...] + table.places[..<start] where place != MemberTable.localPlace {
            guard !table[place].isGivenUpBlindly, isWanted(place),
                parts.contains(table.part(of: place, parts.partCount))
            else { continue }
            guard claims.append(table.claim(at: place, at: context.now), byteLimit: byteLimit) else { break }
        }
        return claims
    }
}

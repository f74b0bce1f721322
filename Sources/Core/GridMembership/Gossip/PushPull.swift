import GridDeterminism
import GridIdentity

/// The exchange by which two members mend what gossip has missed.
///
/// Every answer to a ping carries the fingerprint of the answerer's view. When it differs from the node's own for longer
/// than news takes to spread, the two tell each other what differs, and only that:
///
///     request: fingerprints of the parts ──▶
///                                        ◀── reply: everything known in the parts that differ
///     remainder: what the other lacks    ──▶
struct PushPull {
    /// When views may be compared again.
    private var nextRequestAt = Instant.zero

    /// Asks for the difference if the view of the member at `address` is another one.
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

    /// Asks for the difference, unless the node has asked anybody within the interval.
    mutating func requestIfDue(from address: NodeAddress, _ context: inout MembershipContext) {
        if context.now >= nextRequestAt, !context.isLeaving { request(from: address, &context) }
    }

    /// Asks whoever listens at `address` what it knows and this node does not.
    mutating func request(from address: NodeAddress, _ context: inout MembershipContext) {
        nextRequestAt = context.now + context.configuration.comparisonInterval
        context.statistics.comparisonCount += 1
        let partCount = context.table.partCount
        let parts = partCount > 1 ? context.table.partFingerprints(partCount) : []
        context.send(.pushPullRequest(view: context.table.fingerprint, parts: parts), .init(), to: address)
    }

    /// Answers with everything that is believed in the parts that differ.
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

    /// Sends what `told` lacks in the parts that differ, if anything.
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

    /// What is believed about the members in `parts` whose places `isWanted` chooses.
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

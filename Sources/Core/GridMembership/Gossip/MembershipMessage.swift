package import GridIdentity

/// A message of the membership protocol.
package struct MembershipMessage: Hashable, Sendable {
    /// What a message asks or answers.
    package enum Content: Hashable, Sendable {
        /// A probe, which the receiver answers with an acknowledgement.
        case ping(sequence: UInt32)
        /// The answer to a ping, with the fingerprint and the number of the sender's live members.
        case acknowledgement(sequence: UInt32, view: ViewFingerprint, liveMemberCount: Int)
        /// Asks a helper to ping `target`, and to send a negative acknowledgement if `nackTimeout` passes without an answer.
        case pingRequest(sequence: UInt32, target: NodeID, address: NodeAddress, nackTimeout: Duration)
        /// A helper's report that the target of a ping request has answered.
        case relayedAcknowledgement(sequence: UInt32)
        /// A helper's report that the target of a ping request has not answered.
        ///
        /// `wasRefused` means that the target's host refused or reset the helper's connection.
        case negativeAcknowledgement(sequence: UInt32, wasRefused: Bool)
        /// A message that carries only claims.
        case gossip
        /// Starts a push-pull exchange with the fingerprints of the sender's view and of each of its parts (none if it has only one).
        case pushPullRequest(view: ViewFingerprint, parts: [UInt64])
        /// Answers a push-pull request; the claims are all that the sender knows about the members in the `differing` parts.
        case pushPullReply(differing: PartSet)
        /// Ends a push-pull exchange; the claims are those that the reply lacked or had in an older version.
        case pushPullRemainder
    }

    /// The sender's own record, whose state is alive, left, or dead during a hold-down.
    package var sender: Member
    package var content: Content
    /// What the sender believes about others, or about the receiver.
    package var claims: [MemberClaim]

    package init(sender: Member, content: Content, claims: [MemberClaim] = []) {
        self.sender = sender
        self.content = content
        self.claims = claims
    }

    /// The largest message that is accepted: a full exchange of the largest cluster.
    package static let maximumByteCount = 1 << 20
    /// Into how many parts a view is divided at most.
    package static let maximumPartCount = 256
}

/// A subset of the parts into which a view is divided for a push-pull exchange.
package struct PartSet: Hashable, Sendable {
    /// Into how many parts the view is divided: a power of two.
    package let partCount: Int
    /// A bit for each part, the lowest for the first one.
    package private(set) var words: [UInt64]

    /// Makes the set with these bits; without any it is empty.
    package init(partCount: Int, words: [UInt64] = []) {
        precondition(partCount.nonzeroBitCount == 1, "\(partCount) is no power of two")
        self.partCount = partCount
        self.words = words
    }

    package var isEmpty: Bool { words.allSatisfy { $0 == 0 } }

    package func contains(_ part: Int) -> Bool {
        part / 64 < words.count && words[part / 64] >> UInt64(part % 64) & 1 == 1
    }

    package mutating func insert(_ part: Int) {
        precondition(part < partCount, "there is no part \(part) of \(partCount)")
        while words.count <= part / 64 { words.append(0) }
        words[part / 64] |= 1 << UInt64(part % 64)
    }
}

extension MembershipMessage.Content {
    /// The source of the claims in such a message, which decides how far they are trusted.
    var claimSource: ClaimSource {
        switch self {
        case .ping, .acknowledgement, .pingRequest, .relayedAcknowledgement, .negativeAcknowledgement,
            .gossip:
            .rumor
        case .pushPullRequest, .pushPullReply, .pushPullRemainder: .list
        }
    }

    /// Whether the receiver always replies at once to a message with this content.
    var isAnswered: Bool {
        switch self {
        case .ping, .pushPullRequest: true
        case .acknowledgement, .pingRequest, .relayedAcknowledgement, .negativeAcknowledgement, .gossip,
            .pushPullReply, .pushPullRemainder:
            false
        }
    }
}

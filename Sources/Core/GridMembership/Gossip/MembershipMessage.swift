package import GridIdentity

/// What members say to each other.
package struct MembershipMessage: Hashable, Sendable {
    /// What a message asks or answers.
    package enum Content: Hashable, Sendable {
        /// Are you there?
        case ping(sequence: UInt32)
        /// I am here, and these are the members that I see: `liveMemberCount` of them.
        case acknowledgement(sequence: UInt32, view: ViewFingerprint, liveMemberCount: Int)
        /// Ping `target` for me, I do not hear from it; tell me when it is silent for `patience`, too.
        case pingRequest(sequence: UInt32, target: NodeID, address: NodeAddress, patience: Duration)
        /// The target that you asked for has answered me.
        case relayedAcknowledgement(sequence: UInt32)
        /// The target that you asked for does not answer me either.
        ///
        /// `wasRefused`: its machine refused or reset my connection.
        case negativeAcknowledgement(sequence: UInt32, wasRefused: Bool)
        /// Only the claims.
        case gossip
        /// These are the members that I see; `parts` are the fingerprints of as many parts of them, none when there is
        /// one part only. Tell me what you see in the parts that differ.
        case pushPullRequest(view: ViewFingerprint, parts: [UInt64])
        /// The claims are all that I know in the parts that differ. Tell me what I do not know.
        case pushPullReply(differing: PartSet)
        /// The claims are what you did not know.
        case pushPullRemainder
    }

    /// What the sender says about itself: it is alive, it leaves, or it accepts that it was given up.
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

/// Some of the parts into which a view is divided.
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
    /// How far the claims in such a message are trusted.
    var claimSource: ClaimSource {
        switch self {
        case .ping, .acknowledgement, .pingRequest, .relayedAcknowledgement, .negativeAcknowledgement,
            .gossip:
            .news
        case .pushPullRequest, .pushPullReply, .pushPullRemainder: .list
        }
    }

    /// Whether the sender is told something in any case.
    var isAnswered: Bool {
        switch self {
        case .ping, .pushPullRequest: true
        case .acknowledgement, .pingRequest, .relayedAcknowledgement, .negativeAcknowledgement, .gossip,
            .pushPullReply, .pushPullRemainder:
            false
        }
    }
}

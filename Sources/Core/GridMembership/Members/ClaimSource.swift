/// Where a claim comes from, which decides how far it is trusted.
enum ClaimSource: Hashable, Sendable {
    /// This node made the observation itself.
    case observation(MemberChange.Reason)
    /// The member described itself, as the sender of a message.
    case subject
    /// The member described itself in answer to a probe sent to its address, which proves that the address is its own.
    case resident
    /// A peer gossiped the claim, so it is recent.
    case rumor
    /// The claim comes from a peer's member list in a push-pull exchange, and may be old.
    case list

    /// Why a member is suspected or dead if such a claim says so.
    var reason: MemberChange.Reason {
        switch self {
        case .observation(let reason): reason
        case .subject, .resident, .rumor, .list: .reported
        }
    }

    var isMemberItself: Bool { self == .subject || self == .resident }
}

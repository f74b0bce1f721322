/// Where a claim comes from, which decides how far it is trusted.
enum ClaimSource: Hashable, Sendable {
    /// The node itself found out.
    case observation(MemberChange.Reason)
    /// The member speaks for itself.
    case subject
    /// The member speaks for itself, in answer to what was sent to its address: nobody else can have that one.
    case resident
    /// Somebody passed it on recently.
    case news
    /// Somebody has it in a list that may be old.
    case list

    /// Why a member is suspected or dead if such a claim says so.
    var reason: MemberChange.Reason {
        switch self {
        case .observation(let reason): reason
        case .subject, .resident, .news, .list: .reported
        }
    }

    var isMemberItself: Bool { self == .subject || self == .resident }
}

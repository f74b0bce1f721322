package import GridMembership

// The names of membership changes in the log and in `/v1/cluster`; they must stay the same across releases.

extension MemberChange {
    package var name: String {
        switch self {
        case .joined: "joined"
        case .suspected: "suspected"
        case .refuted: "refuted"
        case .died: "died"
        case .returned: "returned"
        case .left: "left"
        case .replaced: "replaced"
        case .renewed: "renewed"
        case .updated: "updated"
        case .contested: "contested"
        }
    }

    /// Why a member is suspected or was declared dead; `nil` for other changes.
    package var reason: Reason? {
        switch self {
        case .suspected(_, let reason), .died(_, let reason): reason
        case .joined, .refuted, .returned, .left, .replaced, .renewed, .updated, .contested: nil
        }
    }
}

extension MemberChange.Reason {
    package var name: String {
        switch self {
        case .silent: "silent"
        case .refused: "refused"
        case .deaf: "deaf"
        case .cutOff: "cut_off"
        case .reported: "reported"
        }
    }
}

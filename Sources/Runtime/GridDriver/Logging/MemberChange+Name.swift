package import GridMembership

// What the log and `/v1/cluster` call changes among the members; the names stay the same from version to version.

extension MemberChange {
    /// What happened.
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

    /// Why a member is suspected or given up; `nil` for other changes.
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

package import GridIdentity

/// A change of the local view.
///
/// Each case carries the member as it is believed to be from now on.
package enum MemberChange: Hashable, Sendable {
    /// Why a member is suspected or given up.
    package enum Reason: Hashable, Sendable, CaseIterable {
        /// It does not answer this node, nor those that this node asked.
        case silent
        /// Its machine refuses or resets connections.
        case refused
        /// It speaks, but does not hear the others.
        case deaf
        /// This node hears nobody at all; it takes the verdict back when it hears others again.
        case cutOff
        /// Other members say so.
        case reported
    }

    /// A member that was not known before takes part.
    case joined(Member)
    /// A member did not answer; it still counts as a member.
    case suspected(Member, Reason)
    /// A suspected member turned out to be alive.
    case refuted(Member)
    /// A member failed.
    case died(Member, Reason)
    /// A member that was given up, or had left, takes part again.
    case returned(Member)
    /// A member went away on purpose.
    case left(Member)
    /// A newer life of a process took the place of `previous`, which no longer exists.
    ///
    /// When `previous` is the local node, another process runs under the same name and has won it: this one has
    /// to stop, or to start again with an epoch above that of the winner.
    case replaced(Member, previous: NodeID)
    /// The local node took an epoch above that of `former`, a process of its name that went by a clock that was ahead.
    case renewed(Member, former: NodeID)
    /// A live member changed its address, zone or weight.
    case updated(Member)
    /// Another process goes on claiming the member's name or address; `claimant` is what it says of itself.
    ///
    /// The member keeps it; the other one is not listened to. Somebody gave two processes one name or one address.
    case contested(Member, claimant: Member)

    /// The member as it is believed to be from now on.
    package var member: Member {
        switch self {
        case .joined(let member), .suspected(let member, _), .refuted(let member), .died(let member, _),
            .returned(let member), .left(let member), .replaced(let member, _), .renewed(let member, _),
            .updated(let member),
            .contested(let member, _):
            member
        }
    }
}

extension MemberChange {
    /// Whether somebody takes part who did not, or the other way round, or takes another part.
    package var affectsPlacement: Bool {
        switch self {
        case .joined, .died, .returned, .left, .replaced, .renewed, .updated: true
        case .suspected, .refuted, .contested: false
        }
    }

    /// What to report when `member` is believed instead of `previous`.
    static func changes(from previous: Member?, to member: Member, because reason: Reason) -> [MemberChange] {
        let suspicion: [MemberChange] = member.state == .suspect ? [.suspected(member, reason)] : []
        guard let previous else { return member.state.isLive ? [.joined(member)] + suspicion : [] }
        guard previous.state.isLive || member.state.isLive else { return [] }
        let end: [MemberChange] =
            switch member.state {
            case .alive, .suspect: []
            case .dead, .deaf: [.died(member, reason)]
            case .left: [.left(member)]
            }
        guard previous.id == member.id else {
            return [.replaced(member, previous: previous.id)] + suspicion + end
        }
        guard previous.state.isLive else { return [.returned(member)] + suspicion }
        guard member.state.isLive else { return end }
        let update: [MemberChange] = member.describesSameNode(as: previous) ? [] : [.updated(member)]
        guard previous.state != member.state else { return update }
        return (member.state == .suspect ? suspicion : [.refuted(member)]) + update
    }
}

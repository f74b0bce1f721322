package import GridIdentity

/// A change of the local view.
///
/// Each case carries the member as it is believed to be from now on.
package enum MemberChange: Hashable, Sendable {
    /// Why a member is suspected or declared dead.
    package enum Reason: Hashable, Sendable, CaseIterable {
        /// The member answers neither this node nor its helpers.
        case silent
        /// Its machine refuses or resets connections.
        case refused
        /// It speaks, but does not hear the others.
        case deaf
        /// This node receives no messages at all; it retracts the death when it hears from the members again.
        case cutOff
        /// Another member has reported the suspicion or death.
        case reported
    }

    /// A previously unknown member has joined.
    case joined(Member)
    /// A member did not answer; it still counts as a member.
    case suspected(Member, Reason)
    /// A suspected member turned out to be alive.
    case refuted(Member)
    /// A member failed.
    case died(Member, Reason)
    /// A member that was declared dead, or had left, has rejoined.
    case returned(Member)
    /// A member has left gracefully, or has lost its address to another node.
    case left(Member)
    /// A process with the same name and a higher epoch has replaced `previous`.
    ///
    /// When `previous` is the local node, another process runs under the same name and has won it: this one has
    /// to stop, or to start again with an epoch above that of the winner.
    case replaced(Member, previous: NodeID)
    /// This node raised its epoch above that of `former`, an earlier process with the same name whose clock was ahead.
    case renewed(Member, former: NodeID)
    /// A live member changed its address, zone, weight or quarantine status.
    case updated(Member)
    /// Another process, which describes itself as `claimant`, keeps using the member's name or address.
    ///
    /// The member keeps them, and the claimant is ignored. The cause is two processes configured with the same name or address.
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
    /// Whether the change can alter the placement, because the set of live members or the description of one has changed.
    package var affectsPlacement: Bool {
        switch self {
        case .joined, .died, .returned, .left, .replaced, .renewed, .updated: true
        case .suspected, .refuted, .contested: false
        }
    }

    /// Returns the changes to report when the record `member` replaces `previous`.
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

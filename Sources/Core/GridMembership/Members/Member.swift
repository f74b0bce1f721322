package import GridIdentity

/// The state of a member in a node's view.
///
/// The raw values are part of the wire format. Their order is the order of precedence within one incarnation.
package enum MemberState: UInt8, Hashable, Sendable, CaseIterable {
    /// Answers, as far as is known.
    case alive = 0
    /// Did not answer a probe, and still has time to refute the suspicion; it counts as a member meanwhile.
    case suspect = 1
    /// Did not refute a suspicion in time. It comes back with a higher incarnation or a higher epoch.
    case dead = 2
    /// Declared dead, and still sends messages but receives few or none; it rejoins after a hold-down.
    case deaf = 3
    /// Announced a graceful leave, or lost its address to a newer node.
    case left = 4

    /// Whether the member takes part in the cluster.
    package var isLive: Bool {
        switch self {
        case .alive, .suspect: true
        case .dead, .deaf, .left: false
        }
    }

    /// Whether the member was declared dead, as opposed to having left, and so may rejoin.
    package var isDead: Bool {
        switch self {
        case .dead, .deaf: true
        case .alive, .suspect, .left: false
        }
    }
}

/// What is known about one member.
///
/// Only the member itself raises its incarnation; address, zone and weight change only with it.
package struct Member: Hashable, Sendable {
    /// The member's name and epoch.
    package let id: NodeID
    /// Where the member listens.
    package let address: NodeAddress
    /// The member's state in this view.
    package var state: MemberState
    /// A counter that the member raises to refute a suspicion or to change its own description.
    package var incarnation: UInt64
    /// The failure domain, at most 255 bytes; empty when the operator named none.
    package var zone: String
    /// How large a share of the keys the member wants, relative to the others; at least 1.
    package var weight: UInt16
    /// Whether the member is quarantined and owns no slots, because processes of its name keep crashing; see ``Trial``.
    package var isOnTrial: Bool
    /// How often this name has restarted after a crash, beyond the allowed restarts; at most ``Trial/maximumRelapseCount``.
    package var relapseCount: UInt8
    /// The capabilities that the member is known to have; none is lost within an epoch.
    package var capabilities: Capabilities

    /// No incarnation is higher, so that counting one up never overflows.
    package static let maximumIncarnation: UInt64 = 1 << 48
    /// How long a zone may be.
    package static let maximumZoneByteCount = 255

    /// Describes a member.
    ///
    /// - Precondition: `zone` has at most 255 bytes, `weight` is positive, `incarnation` is not above
    ///   ``maximumIncarnation``.
    package init(
        id: NodeID, address: NodeAddress, state: MemberState = .alive, incarnation: UInt64 = 0,
        zone: String = "", weight: UInt16 = 1, isOnTrial: Bool = false, relapseCount: UInt8 = 0,
        capabilities: Capabilities = []
    ) {
        precondition(zone.utf8.count <= Self.maximumZoneByteCount, "a zone has at most 255 bytes: \(zone)")
        precondition(weight >= 1, "a weight is at least 1: \(weight)")
        precondition(incarnation <= Self.maximumIncarnation, "incarnation \(incarnation) is out of range")
        precondition(
            relapseCount <= Trial.maximumRelapseCount, "\(relapseCount) relapses are out of range")
        self.id = id
        self.address = address
        self.state = state
        self.incarnation = incarnation
        self.zone = zone
        self.weight = weight
        self.isOnTrial = isOnTrial
        self.relapseCount = relapseCount
        self.capabilities = capabilities
    }
}

extension Member {
    /// The rank that decides which of two claims about one name wins.
    package var precedence: MemberPrecedence {
        MemberPrecedence(
            epoch: id.epoch, incarnation: incarnation, state: state, isOnTrial: isOnTrial)
    }

    /// Whether it has asked to own nothing.
    package var wantsNoSlots: Bool { capabilities.contains(.ownsNothing) }

    /// Whether it has left for a restart, and so without a handoff.
    package var isRestarting: Bool { state == .left && capabilities.contains(.leavesForRestart) }

    /// The same member in another state.
    func changed(to state: MemberState) -> Member {
        var copy = self
        copy.state = state
        return copy
    }

    /// The same process under another epoch.
    func renewed(asEpoch epoch: UInt64) -> Member {
        Member(
            id: NodeID(name: id.name, epoch: epoch), address: address, state: state, zone: zone,
            weight: weight,
            isOnTrial: isOnTrial, relapseCount: relapseCount, capabilities: capabilities)
    }

    /// Whether `other` has the same address, zone, weight and quarantine status.
    func describesSameNode(as other: Member) -> Bool {
        address == other.address && zone.hasSameBytes(as: other.zone) && weight == other.weight
            && isOnTrial == other.isOnTrial
    }
}

extension Member {
    /// Whether both describe the same process identically; names and zones are compared by their bytes.
    ///
    /// The synthesised hash treats two spellings of one zone alike. That is sound: what is equal hashes equally.
    package static func == (left: Member, right: Member) -> Bool {
        left.id == right.id && left.state == right.state && left.incarnation == right.incarnation
            && left.describesSameNode(as: right) && left.relapseCount == right.relapseCount
            && left.capabilities == right.capabilities
    }
}

extension Member: CustomStringConvertible {
    package var description: String { "\(id) \(state) \(incarnation) at \(address)" }
}

/// The rank of a claim about a name: by epoch, then incarnation, then severity of the state, then quarantine.
///
/// Keeping the greater claim is a lattice join, so nodes that have received the same claims have the same view, in whatever
/// order. A suspicion or a quarantine overrides "alive" in the same incarnation; only the member itself can override those
/// with "alive", by raising its incarnation.
///
/// Source: Das, Gupta, Motivala, "SWIM: Scalable Weakly-consistent Infection-style Process Group Membership
/// Protocol" (DSN 2002), section 4.2; the epoch and the way back from "dead" are added.
package struct MemberPrecedence: Hashable, Comparable, Sendable {
    package let epoch: UInt64
    package let incarnation: UInt64
    package let state: MemberState
    package let isOnTrial: Bool

    package static func < (left: MemberPrecedence, right: MemberPrecedence) -> Bool {
        (left.epoch, left.incarnation, left.state.rawValue, left.isOnTrial ? 1 : 0)
            < (right.epoch, right.incarnation, right.state.rawValue, right.isOnTrial ? 1 : 0)
    }
}

/// A statement about a member as it travels between members.
package struct MemberClaim: Hashable, Sendable {
    package var member: Member
    /// For how long the member has been dead or gone, in whole seconds; 0 while it is live.
    ///
    /// It lets all nodes forget a dead member at about the same time. Without it, two nodes would keep sending its
    /// record back to each other for ever.
    package var secondsSinceDeparture: UInt64
    /// How many observers are known to have failed to reach the member; 0 unless it is suspected.
    package var accuserCount: UInt8

    package init(_ member: Member, secondsSinceDeparture: UInt64 = 0, accuserCount: UInt8 = 0) {
        self.member = member
        self.secondsSinceDeparture = secondsSinceDeparture
        self.accuserCount = accuserCount
    }
}

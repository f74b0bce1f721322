package import GridIdentity
package import GridLink
package import GridMembership
package import GridNode
package import GridRuntime
package import GridSnapshot
package import GridTransport

/// An event that a node reports for the log.
package enum NodeEvent: Hashable, Sendable {
    /// The node listens and looks for its cluster.
    case started
    /// The node knows what it owns.
    case ready(memberCount: Int)
    /// The view of the cluster changed.
    case changed(MemberChange)
    /// An inbound connection was refused during its handshake.
    case refused(RefusedStranger)
    /// A connection failed because one end does not trust the other.
    case distrusted(DistrustedPeer)
    /// A peer is set to another transport protocol than this node.
    case foreign(ForeignPeer)
    /// An inbound connection was dropped, because too many handshakes are pending or its address has too many connections.
    case crowded(NodeAddress?)
    /// An inbound connection could not be accepted yet, because the system refused a descriptor for it.
    case notAccepted(SocketError)
    /// A peer sent a request on behalf of a client that traces its requests.
    case traced(TracedRequest)
    /// A link to a peer was refused by either end, or delivered corrupt data.
    case troubled(LinkReport)
    /// The node is leaving, and could not complete its handoff to one owner.
    case unfinished(UnfinishedHandoff)
    /// The node has begun to refuse replicas because it is full and may not evict (`true`), or has all of them again (`false`).
    case lacksCopies(Bool)
    /// The wall clock is behind the cluster's, so the node adds this correction; zero means that the clock has caught up.
    case clockCorrected(by: Duration)
    /// The node stays unready instead of founding a cluster, because a seed refuses it.
    case keptOut(SeedRefusal)
    /// The address that the node advertises does not lead to it.
    case misaddressed(NodeAddress, AddressProblem)
    case snapshot(SnapshotEvent)
    /// The node cannot listen, and does not serve.
    case failed(SocketError)
}

/// An inbound connection that was refused during its handshake.
package struct RefusedStranger: Hashable, Sendable {
    /// Why the connection was turned down.
    package var refusal: LinkRefusal
    /// The identity that the peer claimed, if it could be read; it is unverified.
    package var claimedIdentity: LinkIdentity?
    /// The other end of the connection.
    package var remoteAddress: NodeAddress?
    /// The settings that differ, if any.
    package var conflict: SettingsConflict?

    package init(
        refusal: LinkRefusal, claimedIdentity: LinkIdentity?, remoteAddress: NodeAddress?,
        conflict: SettingsConflict? = nil
    ) {
        self.refusal = refusal
        self.claimedIdentity = claimedIdentity
        self.remoteAddress = remoteAddress
        self.conflict = conflict
    }
}

/// This node's view of the cluster, as of the last change.
package struct NodeOverview: Hashable, Sendable {
    /// All known members, including this node, ordered by identity.
    package var members: [Member] = []
    package var isReady = false
    package var refusal: SeedRefusal?
    package var addressProblem: AddressProblem?
    package var unansweredSeeds: [NodeAddress] = []
    /// How many more members the node has to see before it first serves clients.
    package var awaitedMemberCount = 0
    /// Whether the node has yet to place the slots on the members that it awaits.
    package var awaitsPlacement = false
    /// Whether the node has just started, and seeds or members that it has not reached may yet answer.
    package var isFindingMembers = false
    /// A fingerprint of the live members: equal at nodes that agree.
    package var viewHash: UInt64 = 0
    package var membership = MembershipStatistics()
    package var condition = MembershipCondition()

    package init() {}

    /// Whether the node serves, together with as many members as it has to see first.
    package var hasJoined: Bool { isReady && awaitedMemberCount == 0 && !awaitsPlacement }

    /// How many members are alive or suspected.
    package var liveMemberCount: Int { members.count { $0.state.isLive } }
}

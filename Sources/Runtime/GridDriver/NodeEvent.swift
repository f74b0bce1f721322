package import GridIdentity
package import GridLink
package import GridMembership
package import GridNode
package import GridRuntime
package import GridSnapshot
package import GridTransport

/// Something that an operator wants to read about.
package enum NodeEvent: Hashable, Sendable {
    /// The node listens and looks for its cluster.
    case started
    /// The node knows what it owns.
    case ready(memberCount: Int)
    /// The view of the cluster changed.
    case changed(MemberChange)
    /// A connection of a stranger was turned down.
    case refused(RefusedStranger)
    /// A connection came to nothing because one end does not trust the other.
    case distrusted(DistrustedPeer)
    /// A peer is set to another transport protocol than this node.
    case foreign(ForeignPeer)
    /// A connection was turned away unheard: too many strangers are at the door, or too many connections of its address.
    case crowded(NodeAddress?)
    /// A peer has to wait in the kernel, because the system refused a descriptor for it.
    case notAccepted(SocketError)
    /// A peer asked for something for a client that traces its requests.
    case traced(TracedRequest)
    /// There is trouble with a connection to a peer.
    case troubled(LinkReport)
    /// The node leaves, and another one does not get everything that it should have.
    case unfinished(UnfinishedHandoff)
    /// The node has begun to refuse copies because it is full and may not evict, or has them all again.
    case lacksCopies(Bool)
    /// So many slots were sent whole since the last report, because an older member could not compare them.
    case uncompared(slotCount: UInt64)
    /// The wall clock is behind the cluster's, and the node adds so much to it; zero when that has ended.
    case clockCorrected(by: Duration)
    /// The node stays unready instead of founding a cluster, because a seed refuses it.
    case keptOut(SeedRefusal)
    case snapshot(SnapshotEvent)
    /// The node cannot listen, and does not serve.
    case failed(SocketError)
}

/// Somebody who connected and is no member of this cluster.
package struct RefusedStranger: Hashable, Sendable {
    /// Why the connection was turned down.
    package var refusal: LinkRefusal
    /// What the stranger said of itself, if that could be read; nothing proves it.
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

/// What is known of the cluster, as of the last change.
package struct NodeOverview: Hashable, Sendable {
    /// Everybody who is known, in the order of their identities; this node included.
    package var members: [Member] = []
    package var isReady = false
    package var refusal: SeedRefusal?
    /// How many more members the node has to see before it first reports readiness; it serves meanwhile.
    package var awaitedMemberCount = 0
    /// Whether the node has just started, and seeds or members that it has not reached may yet answer.
    package var isFindingMembers = false
    /// A fingerprint of the live members: equal at nodes that agree.
    package var viewHash: UInt64 = 0
    package var membership = MembershipStatistics()
    package var condition = MembershipCondition()

    package init() {}

    /// How many members are alive or suspected.
    package var liveMemberCount: Int { members.count { $0.state.isLive } }
}

package import GridCollections
package import GridIdentity
package import GridStore

/// What a caller asks of all members, one after the other.
package enum ClusterQuery: Hashable, Sendable {
    /// The keys that match `pattern`, all without one, from `cursor` on, or from the beginning.
    ///
    /// `limit` bounds how many keys are looked at, not how many match.
    case list(from: KeyCursor? = nil, limit: Int, matching: GlobPattern? = nil)
    /// Approximately how many keys database 0 has; a key that has just changed may be missed or counted twice.
    case count
    /// A random key, which this number selects.
    case draw(UInt64)
    /// A list or a count of the keys in some slots only; without `slots`, in those of which this node is primary.
    indirect case share(ClusterQuery, slots: SlotSet? = nil)
    /// What one member answers; callers ask several side by side.
    case member(NodeID, MemberQuestion)
    /// The ``SyncStatus`` of every member.
    case syncStatus
    /// What the snapshot service of each member that owns slots answers to these bytes.
    case snapshots([UInt8])
    /// Removes every entry of one database, or of all; it goes to all members at once.
    case flush(KeySpace?)
    /// Invalidates every entry with one of these tags; it goes to all members at once.
    case invalidate([TagID])
    /// What has changed; it goes to all owners at once.
    case changes(ChangeQuestion)
    /// How many owners hold some writes; it goes to the members that made them, all at once.
    case delivery(ReplicaQuestion)
    /// Ends when every write that any member has made so far is visible to a read at any member that is not silent.
    case visibility

    /// How many tags one invalidation may name.
    package static let maximumTagCount = 1_024
}

/// A member that serves clients of the Redis protocol.
package struct ServingMember: Hashable, Sendable {
    package let node: NodeID
    /// Where clients connect.
    package let address: NodeAddress
    /// See ``ClientReport/Status``.
    package var replicaPort: UInt16 = 0
    package var isDraining = false

    package init(node: NodeID, address: NodeAddress) {
        self.node = node
        self.address = address
    }
}

/// What a member answers to ``ClusterQuery/snapshots(_:)``.
package struct SnapshotReply: Hashable, Sendable {
    package static let maximumByteCount = 4_096

    package let node: NodeID
    /// Empty when the member takes no part in snapshots.
    package let bytes: [UInt8]
}

/// The cluster's answer to a ``ClusterQuery``.
package struct ClusterQueryResults: Hashable, Sendable {
    /// The keys that were listed or drawn; some may be there twice.
    package var keys: [[UInt8]] = []
    /// How many keys there are, if that was asked.
    package var keyCount = 0
    /// The answer of the one member that was asked; `nil` when it is silent or gone.
    package var answer: MemberAnswer?
    /// The last message for which the member that has taken a ``ClientReport`` has counted this node's subscribers.
    package var counted: MessagePosition?
    /// What each member says of its slots.
    package var syncStatuses: [MemberSyncStatus] = []
    /// The replies of the members that have answered a query about snapshots.
    package var snapshotReplies: [SnapshotReply] = []
    /// Where the list goes on; `nil` at its end.
    package var next: KeyCursor?
    /// Whether the query could not be carried out, so that the caller has to process the keys one by one.
    ///
    /// A share is not counted by a node that does not own it.
    package var isUnsupported = false
    /// How many owners hold the writes, if that was asked.
    package var replicas = ReplicaCount.unknown
    /// What has changed, if that was asked.
    package var changes: ChangePage?

    package init(keys: [[UInt8]] = [], keyCount: Int = 0, next: KeyCursor? = nil) {
        self.keys = keys
        self.keyCount = keyCount
        self.next = next
    }
}

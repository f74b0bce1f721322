package import GridIdentity

/// How far a member has come with the slots that it owns, as it says itself.
///
/// When every member of a cluster has all of its slots, goes by the same placement and stays, each key has all of its copies.
package struct SyncStatus: Hashable, Sendable {
    /// The fingerprint of the placement that the member goes by.
    package var placement: UInt64
    package var ownedSlotCount: Int
    /// How many of these it has received completely from those who had them before.
    package var syncedSlotCount: Int
    /// Whether it has ever had everything of a slot; members that start together have nothing to hand over.
    package var wasSynced: Bool
    /// Whether it takes no requests of its users any more, because it leaves.
    package var isLeaving: Bool
    /// Whether it is about to place the slots anew.
    package var expectsChange: Bool
    /// Whether it has refused copies for lack of memory, and still lacks them.
    package var lacksCopies = false
    /// Whether what it cannot evict leaves no room for its part of what another member holds.
    package var lacksRoom = false
    /// Whether one of its outboxes has overflowed, and that owner has yet to get the writes.
    package var hasOverflow = false

    package init(
        placement: UInt64, ownedSlotCount: Int, syncedSlotCount: Int, wasSynced: Bool = true,
        isLeaving: Bool = false, expectsChange: Bool = false
    ) {
        self.placement = placement
        self.ownedSlotCount = ownedSlotCount
        self.syncedSlotCount = syncedSlotCount
        self.wasSynced = wasSynced
        self.isLeaving = isLeaving
        self.expectsChange = expectsChange
    }
}

/// What a member says of its slots.
package struct MemberSyncStatus: Hashable, Sendable {
    package let node: NodeID
    package let syncStatus: SyncStatus

    package init(node: NodeID, syncStatus: SyncStatus) {
        self.node = node
        self.syncStatus = syncStatus
    }
}

package import GridIdentity

/// A member's own report of how many of its slots are synced, and of what else makes it unsafe to stop a node.
///
/// Every key has all its replicas when all members have the same placement, have synced all their slots, and are not leaving.
package struct SyncStatus: Hashable, Sendable {
    /// The fingerprint of the placement that the member uses.
    package var placement: UInt64
    package var ownedSlotCount: Int
    /// How many of these it has received completely from their former owners.
    package var syncedSlotCount: Int
    /// Whether it has ever had a synced slot; if no member has, the cluster is new and there is nothing to hand off.
    package var wasSynced: Bool
    /// Whether it takes no requests of its users any more, because it leaves.
    package var isLeaving: Bool
    /// Whether it is about to place the slots anew.
    package var expectsChange: Bool
    /// Whether it has refused copies for lack of memory, and still lacks them.
    package var lacksCopies = false
    /// Whether its entries that must not be evicted leave no room for its share of another member's entries.
    package var lacksRoom = false
    /// Whether one of its outboxes has overflowed, and that owner has yet to get the writes.
    package var hasOverflow = false
    /// Whether it cannot reach itself at the address that it advertises.
    package var isAddressWrong = false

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

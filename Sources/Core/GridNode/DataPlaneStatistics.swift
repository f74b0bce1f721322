/// What a data plane has done since it was made.
package struct DataPlaneStatistics: Hashable, Sendable {
    package var sentMessageCount: UInt64 = 0
    package var receivedMessageCount: UInt64 = 0
    /// Messages of kinds that are not known here.
    package var skippedMessageCount: UInt64 = 0
    /// Operations that needed other nodes.
    package var remoteOperationCount: UInt64 = 0
    /// Operations that ended with an error.
    package var failedOperationCount: UInt64 = 0
    /// Batches that were sent to owners.
    package var sentBatchCount: UInt64 = 0
    /// Batches that had to be sent again.
    package var retriedBatchCount: UInt64 = 0
    /// Batches that this node relayed for members that could not reach the owner directly.
    package var indirectBatchCount: UInt64 = 0
    /// Owners that were sent a newer version because a read found them behind.
    package var repairedCopyCount: UInt64 = 0
    /// How often another owner was asked whether its copy differs.
    package var checkCount: UInt64 = 0
    /// Slots in which such a check found a difference.
    package var differingSlotCount: UInt64 = 0

    package init() {}
}

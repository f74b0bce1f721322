package import GridDeterminism

/// Something about snapshots that an operator wants to read.
package enum SnapshotEvent: Hashable, Sendable {
    /// What a snapshot, or a member's part in it, amounts to.
    package struct Summary: Hashable, Sendable {
        package let id: SnapshotID
        package let entryCount: Int
        package let byteCount: Int
        package let duration: Duration
    }

    /// Told at the beginning, and every few seconds.
    case restoring(SnapshotID, percentage: Int)
    case restored(Summary)
    case notRestored(reason: String)
    /// An object was skipped.
    case damaged(SnapshotError)
    /// The restored entries were discarded, because this member has been running all along.
    case discarded(survivor: String)
    /// The member serves its users.
    case opened
    /// Told by the member that has written the manifest.
    case saved(Summary, writtenByteCount: Int, isFinal: Bool)
    case failed(SnapshotError)
}

/// What the snapshots of a member are doing, and have done.
package struct SnapshotStatistics: Hashable, Sendable {
    package var isRestoring = false
    package var isSaving = false
    package var restoredID: SnapshotID?
    package var restoredEntryCount = 0
    package var restoredByteCount = 0
    /// How much the restore has to read.
    package var restoreByteCount = 0
    /// The latest snapshot that is known to be complete.
    package var latestID: SnapshotID?
    /// When the member heard that a save was complete.
    package var completedAt: WallTime?
    package var savedCount = 0
    package var writtenByteCount = 0
    package var failureCount = 0
    package var damagedCount = 0
    /// Why the latest save, or use of the folder or bucket, has failed; `nil` after a success.
    package var problem: String?

    package init() {}

    package var restorePercentage: Int {
        restoreByteCount == 0 ? (isRestoring ? 0 : 100) : restoredByteCount * 100 / restoreByteCount
    }
}

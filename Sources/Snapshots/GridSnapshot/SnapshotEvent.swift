package import GridDeterminism
package import GridSnapshotFormat

/// An event of saving or restoring, for the log.
package enum SnapshotEvent: Hashable, Sendable {
    /// The size and duration of a save, or of one member's restore.
    package struct Summary: Hashable, Sendable {
        package let id: SnapshotID
        package let entryCount: Int
        package let byteCount: Int
        package let duration: Duration
    }

    /// The member waits with its start, because all members of the cluster are stopping.
    case waiting(memberCount: Int)
    /// Reported at the beginning of a restore, and then every few seconds.
    case restoring(SnapshotID, percentage: Int)
    case restored(Summary)
    case notRestored(reason: String)
    /// An object was skipped.
    case damaged(SnapshotError)
    /// The restored entries were discarded, because the member `survivor` has been running since before the restore.
    case discarded(survivor: String)
    /// The member has begun to serve clients.
    case opened
    /// Reported by the member that has written the manifest.
    case saved(Summary, writtenByteCount: Int, isFinal: Bool)
    /// No later snapshot has replaced these, so they stay until the operator restores or removes them.
    case held([SnapshotID])
    /// A save has succeeded, but the snapshots that it replaces could not be removed.
    case notRemoved(SnapshotError)
    case failed(SnapshotError)
}

extension SnapshotEvent.Summary {
    /// Summarizes a save that has completed at `wall`.
    init(of manifest: SnapshotManifest, at wall: WallTime) {
        self.init(
            id: manifest.id, entryCount: manifest.entryCount, byteCount: manifest.byteCount,
            duration: wall.elapsed(since: manifest.id.time))
    }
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
    /// When the member heard that a save was complete, unless that had begun before the latest `BGSAVE` here.
    package var completedAt: WallTime?
    package var savedCount = 0
    package var writtenByteCount = 0
    package var failureCount = 0
    package var damagedCount = 0
    /// How many snapshots were held at the latest save or cluster start.
    package var heldCount = 0
    /// Why the latest save, or use of the folder or bucket, has failed; `nil` after a success.
    package var problem: String?

    package init() {}

    package var restorePercentage: Int {
        restoreByteCount == 0 ? (isRestoring ? 0 : 100) : restoredByteCount * 100 / restoreByteCount
    }
}

private import GridDeterminism
private import GridSnapshot
internal import GridSnapshotFormat

// The rows of the table about snapshots.

extension MemberMetric {
    static let snapshots = [
        MemberMetric(
            .gauge, "gridcache_snapshot_restore_percent",
            "Progress of this node's restore; 100 when none is running."
        ) {
            .count($0.snapshots.restorePercentage)
        },
        MemberMetric(
            .counter, "gridcache_snapshot_restored_entries_total", "Entries that this node has restored."
        ) {
            .count($0.snapshots.restoredEntryCount)
        },
        MemberMetric(.gauge, "gridcache_snapshot_saving", "Whether this node is saving a snapshot: 1 or 0.") {
            .flag($0.snapshots.isSaving)
        },
        MemberMetric(
            .gauge, "gridcache_snapshot_timestamp_seconds",
            "Unix time at which the latest complete snapshot was begun; 0 if none is known."
        ) {
            .count(($0.snapshots.latestID?.time.milliseconds ?? 0) / 1_000)
        },
        MemberMetric(
            .counter, "gridcache_snapshot_saves_total", "Snapshots completed while this node was a member."
        ) { .count($0.snapshots.savedCount) },
        MemberMetric(
            .counter, "gridcache_snapshot_written_bytes_total",
            "Bytes of snapshot parts that this node has written."
        ) {
            .count($0.snapshots.writtenByteCount)
        },
        MemberMetric(
            .gauge, "gridcache_snapshot_failing",
            "Whether the latest save, or use of the folder or bucket, has failed: 1 or 0."
        ) {
            .flag($0.snapshots.problem != nil)
        },
        MemberMetric(
            .counter, "gridcache_snapshot_failures_total",
            "Failed saves, restores and other uses of the folder or bucket."
        ) {
            .count($0.snapshots.failureCount)
        },
        MemberMetric(
            .counter, "gridcache_snapshot_damaged_objects_total",
            "Damaged or missing parts and manifests that a restore has skipped or a save has found."
        ) {
            .count($0.snapshots.damagedCount)
        },
        MemberMetric(
            .gauge, "gridcache_snapshot_held",
            "Snapshots that are held because no later one has their entries, as of the latest save."
        ) {
            .count($0.snapshots.heldCount)
        },
    ]
}

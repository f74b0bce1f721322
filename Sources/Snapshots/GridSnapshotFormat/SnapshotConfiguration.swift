/// Where and when a member saves and restores.
package struct SnapshotConfiguration: Sendable {
    /// `nil` when the member only restores from the ``source``.
    package var store: (any ObjectStore)?
    /// The snapshots of another cluster, which are read when the ``store`` has none, and never changed.
    package var source: (any ObjectStore)?
    /// The snapshot to read from the source; `nil` for its latest.
    package var sourceID: SnapshotID?
    /// `nil` for no periodic snapshots.
    package var interval: Duration? = .seconds(300)
    /// The maximum age for restoring a snapshot that is not clean.
    package var maximumAge = Duration.seconds(900)
    package var keptCount = 2
    /// The limit on held snapshots, which are those that no descendant has replaced.
    package var maximumHeldCount = 4
    /// How fast a member writes while it serves; `Int.max` for no limit.
    package var bytesPerSecond = 64 << 20
    /// How long the members may take to stop together and save.
    package var shutdownTimeout = Duration.seconds(60)
    /// How many members must be there before a restore begins.
    package var minimumMemberCount = 1
    /// Whether the member owns no slots, and so uses the location only to find seeds.
    package var isGuest = false

    package init() {}
}

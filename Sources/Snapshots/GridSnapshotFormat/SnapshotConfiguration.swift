/// Where and when a member saves and restores.
package struct SnapshotConfiguration: Sendable {
    /// `nil` when the member only restores from the ``source``.
    package var store: (any ObjectStore)?
    /// The snapshots of another cluster, which are read when the ``store`` has none, and never changed.
    package var source: (any ObjectStore)?
    /// `nil` for the latest of the source.
    package var sourceID: SnapshotID?
    /// `nil` for no periodic snapshots.
    package var interval: Duration? = .seconds(300)
    /// How old a snapshot may be that is restored although a cluster has served since.
    package var maximumAge = Duration.seconds(900)
    package var keptCount = 2
    /// How many snapshots are held that no later one has replaced.
    package var maximumHeldCount = 4
    /// How fast a member writes while it serves; the maximum for no limit.
    package var bytesPerSecond = 64 << 20
    /// How long the members may take to stop together and save.
    package var shutdownTimeout = Duration.seconds(60)
    /// How many members must be there before a restore begins.
    package var minimumMemberCount = 1
    /// Whether the member owns nothing, and so only looks for seeds.
    package var isGuest = false

    package init() {}
}

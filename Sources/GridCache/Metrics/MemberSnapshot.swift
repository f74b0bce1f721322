package import GridSnapshot

/// What the metrics of a member are read from, as of one moment.
package struct MemberSnapshot: Sendable {
    package var isReady: Bool
    package var members: [GridCache.Member]
    package var replicas: ReplicaCensus
    package var cache: GridCache.Statistics
    package var snapshots: SnapshotStatistics

    package init(of cache: GridCache) {
        isReady = cache.host.localObstacleToReadiness == nil
        members = cache.members
        replicas = ReplicaCensus(of: cache)
        self.cache = cache.statistics
        snapshots = cache.snapshots.service?.statistics ?? SnapshotStatistics()
    }
}

/// A metric that every member has, embedded or not.
package typealias MemberMetric = MetricDefinition<MemberSnapshot>

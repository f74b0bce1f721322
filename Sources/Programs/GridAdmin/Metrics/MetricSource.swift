import GridCache
import GridDeterminism
import GridDriver
import GridRuntime
import GridSidecar
import GridSnapshot

/// Where the numbers come from that `/metrics` tells, and that are sent to a collector.
struct MetricSource: Sendable {
    let node: AdministeredNode
    /// What the HTTP port has answered; `nil` when there is none.
    var counters: HTTPCounters?
    var server: HTTPServer?
    let startedAt: WallTime

    var snapshot: MetricSnapshot {
        MetricSnapshot(
            version: node.version, startedAt: startedAt, members: node.cache.members,
            cache: node.cache.statistics, clients: node.clients?.statistics,
            http: counters?.statistics ?? HTTPStatistics(),
            cutConnectionCount: server?.cutConnectionCount ?? 0,
            process: .current, program: node.programStatistics(),
            snapshots: node.cache.snapshots.service?.statistics ?? SnapshotStatistics(),
            stalls: node.driver.longestStalls, families: node.clients?.families ?? [:])
    }
}

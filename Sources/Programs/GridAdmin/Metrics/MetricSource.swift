import GridCache
import GridDeterminism
import GridDriver
import GridMonitoring
import GridRuntime

/// Gathers the metrics that `/metrics` exposes and that are sent to a collector.
struct MetricSource: Sendable {
    let node: AdministeredNode
    /// What the HTTP port has answered; `nil` when there is none.
    var counters: HTTPCounters?
    var server: HTTPServer?
    let startedAt: WallTime

    var snapshot: MetricSnapshot {
        MetricSnapshot(
            version: node.version, startedAt: startedAt, member: MemberSnapshot(of: node.cache),
            clients: node.clients?.statistics,
            http: counters?.statistics ?? HTTPStatistics(),
            cutConnectionCount: server?.cutConnectionCount ?? 0,
            process: .current, program: node.programStatistics(),
            stalls: node.driver.longestStalls, families: node.clients?.families ?? [:])
    }
}

import GridCache
import GridDeterminism
import GridMonitoring
import GridRuntime

/// Everything that `/metrics` reports, as of one moment.
package struct MetricSnapshot: Sendable {
    var version: String
    var startedAt: WallTime
    var member: MemberSnapshot
    /// What the port for Redis clients did; `nil` when there is none.
    var clients: ServerStatistics?
    var http: HTTPStatistics
    var cutConnectionCount: UInt64
    var process: ProcessUsage
    var program = ProgramStatistics()
    var stalls: [(thread: String, duration: Duration)] = []
    var families: [CommandFamily: FamilyCounts] = [:]
}

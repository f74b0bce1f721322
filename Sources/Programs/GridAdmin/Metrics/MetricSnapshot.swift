import GridCache
import GridCommands
import GridDeterminism
import GridRuntime
import GridSidecar
import GridSnapshot

/// Everything that `/metrics` tells, as of one moment.
struct MetricSnapshot: Sendable {
    var version: String
    var startedAt: WallTime
    var members: [GridCache.Member]
    var cache: GridCache.Statistics
    /// What the port for Redis clients did; `nil` when there is none.
    var clients: ServerStatistics?
    var http: HTTPStatistics
    var cutConnectionCount: UInt64
    var process: ProcessUsage
    var program = ProgramStatistics()
    var snapshots = SnapshotStatistics()
    var stalls: [(thread: String, duration: Duration)] = []
    var families: [CommandFamily: FamilyCounts] = [:]
}

import GridCommands
import GridDeterminism
import GridDriver
import GridIdentity
import GridLink
import GridMonitoring
import GridNode
import GridRuntime
import GridSnapshot
import GridStore

/// Everything that `INFO` reports, as of one moment.
struct ServerSnapshot: Sendable {
    var advertisedRedisVersion: String
    /// Whether clients of Redis Cluster are told which node owns which keys.
    var isCluster: Bool
    var identity: LinkIdentity
    var boundAddress: NodeAddress
    var maximumClientCount: Int
    var wall: WallTime
    var uptime: Duration
    var process: ProcessUsage
    var server: ServerStatistics
    var rates = ServerRates()
    /// How many channels have subscribers at this node.
    var channelCount = 0
    var shardChannelCount = 0
    var patternCount = 0
    var tracking = TrackingStatistics()
    var scriptCount = 0
    var blockedClientCount = 0
    var store: StoreStatistics
    /// The usage of each database, indexed by its number.
    var keySpaces: [KeySpaceUsage] = []
    /// How many keys of each key space have an expiry.
    var expiringCounts = KeySpace.all.map { _ in 0 }
    var memoryLimitInBytes: Int
    var evictionPolicy = EvictionPolicy.standard
    var replica: ReplicaStatistics
    /// How many slots this node owns and knows completely.
    var syncedSlotCount: Int
    /// See ``GridNode/Ownership/crashCount``.
    var crashCount = 0
    var planes: DataPlaneStatistics
    var droppedNoticeCount: UInt64 = 0
    var commands = CommandStatistics()
    var percentiles = Percentile.standard
    var overview: NodeOverview
    /// See ``GridDriver/ReadinessRules``.
    var isReady = false
    var snapshots = SnapshotStatistics()
    var zone = ""
    /// The node's main port, for a client of its replica port.
    var master: NodeAddress?
}

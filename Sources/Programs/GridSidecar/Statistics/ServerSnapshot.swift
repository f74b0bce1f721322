import GridCommands
import GridDeterminism
import GridDriver
import GridIdentity
import GridLink
import GridNode
import GridRuntime
import GridSnapshot
import GridStore

/// Everything that `INFO` tells, as of one moment.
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
    /// What clients of this node listen to.
    var channelCount = 0
    var patternCount = 0
    /// Clients that are told when keys change.
    var trackingClientCount = 0
    var trackedKeyCount = 0
    var scriptCount = 0
    var store: StoreStatistics
    /// By their numbers.
    var keySpaces: [KeySpaceUsage] = []
    var memoryLimitInBytes: Int
    var replica: ReplicaStatistics
    /// How many slots this node owns and knows completely.
    var settledSlotCount: Int
    var planes: DataPlaneStatistics
    var commands = CommandStatistics()
    var percentiles = Percentile.standard
    var overview: NodeOverview
    var snapshots = SnapshotStatistics()
}

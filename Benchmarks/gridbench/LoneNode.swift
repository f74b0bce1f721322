import GridCommandLine
import GridDeterminism
import GridIdentity
import GridLink
import GridMembership
import GridNode
import GridPlacement
import GridStore
import GridVersioning

/// What a node has that is alone and ready, without threads and sockets.
struct LoneNode {
    static let now = WallTime(milliseconds: 1_700_000_000_000)

    let identity: LinkIdentity
    let replica: Replica

    init() throws(CommandProblem) {
        let now = Self.now
        guard let address = NodeAddress("127.0.0.1:7001"), let cluster = ClusterName("bench") else {
            throw CommandProblem(message: "the names cannot be read")
        }
        let id = NodeID(name: "bench", epoch: now.milliseconds)
        let store = StoreConfiguration(memoryLimitInBytes: 64 << 20, hashSeed: 7)
        identity = LinkIdentity(
            cluster: cluster, node: id, address: address,
            settings: SharedSettings(PlacementConfiguration(), store))
        replica = Replica(
            node: id, store: ShardedStore(store), clock: HybridLogicalClock(maximumOffset: .milliseconds(500))
        )
        var node = Node(
            configuration: NodeConfiguration(identity: identity), replica: replica,
            random: SeededRandom(seed: 7))
        var effects = NodeEffects()
        node.start(seeds: [], at: Moment(instant: .zero, wall: now), into: &effects)
        while !node.isReady || !replica.acceptsRequests, let deadline = node.nextDeadline {
            effects.removeAll()
            node.reachedDeadline(at: Moment(instant: deadline, wall: now), into: &effects)
        }
    }
}

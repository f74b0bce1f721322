import GridDeterminism
import GridIdentity
import GridLink
import GridNode
import GridPlacement
import GridStore
import GridVersioning

/// A node that has founded a cluster and is alone in it.
struct Founder {
    static let now = Moment(
        instant: Instant(nanoseconds: 1_000_000_000_000), wall: WallTime(milliseconds: 1_700_000_000_000))
    static let storeConfiguration = StoreConfiguration(
        shardCount: 1, memoryLimitInBytes: 4 << 20, trainsDictionary: true, maximumValueByteCount: 1 << 20,
        hashSeed: 7)
    static let identity = member(1)

    private let replica = Replica(
        node: identity.node, store: ShardedStore(storeConfiguration),
        clock: HybridLogicalClock(maximumOffset: .milliseconds(500)))

    /// What hears of the members.
    func controlPlane() -> Victim<Node> {
        var effects = NodeEffects()
        let node = startedNode(into: &effects)
        return Victim(node, talkingTo: Self.member(2), on: .control) { NodeEffects() }
    }

    /// What serves entries; the node owns all of them.
    func dataPlane() -> Victim<DataPlane> {
        _ = controlPlane()
        var plane = DataPlane(
            local: Self.identity, replica: replica, configuration: DataPlaneConfiguration())
        var effects = DataPlaneEffects()
        plane.ownershipChanged(to: replica.ownership, at: Self.now, into: &effects)
        return Victim(plane, talkingTo: Self.member(2), on: .data) { DataPlaneEffects() }
    }

    /// What the threads of the node share, once it takes requests; it owns every key.
    func servingReplica() -> Replica {
        var effects = NodeEffects()
        var node = startedNode(into: &effects)
        while !node.isReady || !replica.acceptsRequests, let deadline = node.nextDeadline {
            effects.removeAll()
            node.reachedDeadline(at: Moment(instant: deadline, wall: Self.now.wall), into: &effects)
        }
        precondition(replica.acceptsRequests, "a node that is alone does not serve")
        return replica
    }

    private func startedNode(into effects: inout NodeEffects) -> Node {
        var node = Node(
            configuration: NodeConfiguration(identity: Self.identity), replica: replica,
            random: SeededRandom(seed: 1))
        node.start(seeds: [], at: Self.now, into: &effects)
        return node
    }

    private static func member(_ number: UInt16) -> LinkIdentity {
        guard let cluster = ClusterName("grid"), let address = NodeAddress(host: "10.0.0.1", port: number)
        else { preconditionFailure("name and address are valid") }
        return LinkIdentity(
            cluster: cluster, node: NodeID(name: "node-\(number)", epoch: 1), address: address,
            settings: SharedSettings(PlacementConfiguration(), storeConfiguration))
    }
}

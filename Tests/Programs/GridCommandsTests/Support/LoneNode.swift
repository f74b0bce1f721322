import GridDeterminism
import GridIdentity
import GridLink
import GridPlacement
import GridReplication
import GridStore
import GridVersioning
import Testing

@testable import GridCommands
@testable import GridNode

/// The store and the data plane of a node that is alone; unlike the model, it holds collections.
final class LoneNode {
    let replica: Replica
    let facilities: ClientFacilities
    private var plane: DataPlane

    init(maximumValueByteCount: Int = 65_536) throws {
        replica = try makeLoneReplica(maximumValueByteCount: maximumValueByteCount)
        facilities = ClientFacilities(replica: replica)
        let identity = LinkIdentity(
            cluster: try #require(ClusterName("grid")), node: NodeID(name: "solo", epoch: 1),
            address: replica.ownership.addresses[0],
            settings: SharedSettings(PlacementConfiguration(replicaCount: 1), replica.store.configuration))
        plane = DataPlane(local: identity, replica: replica, configuration: DataPlaneConfiguration())
        var effects = DataPlaneEffects()
        plane.ownershipChanged(to: replica.ownership, at: Self.moment(SessionHarness.start), into: &effects)
    }

    /// A new client; one that `isDirect` has its session use the store wherever it can.
    func connect(isDirect: Bool = false, dialect: ClientDialect = .redis) -> SessionHarness {
        var configuration = SessionConfiguration.untimed
        configuration.dialect = dialect
        let harness = SessionHarness(configuration: configuration, facilities: facilities)
        (harness.node, harness.replica) = (self, isDirect ? replica : nil)
        return harness
    }

    /// A new client of another node, which owns nothing and so locks the keys of a transaction.
    func connectElsewhere(
        primaryCount: Int = 1, lockTimer: LockTimer = LockTimer()
    ) throws
        -> SessionHarness
    {
        let other = try makeLoneReplica(
            maximumValueByteCount: replica.store.configuration.maximumValueByteCount)
        place(other, primaryCount: primaryCount)
        let harness = SessionHarness(facilities: ClientFacilities(replica: other, lockTimer: lockTimer))
        harness.node = self
        return harness
    }

    /// Gives another node a placement in which it owns nothing; this node answers for all the primaries.
    private func place(_ other: Replica, primaryCount: Int = 2) {
        let members = (0..<primaryCount).map { RingMember(id: NodeID(name: "primary-\($0)", epoch: 1)) }
        other.publish(
            Ownership(
                table: PlacementTable(
                    members: members, configuration: PlacementConfiguration(replicaCount: 1)),
                localIndex: nil, addresses: members.map { _ in replica.ownership.addresses[0] },
                outboxes: members.map { _ in nil }))
    }

    /// A new client of a sidecar that owns nothing, and sends its pipeline and its scripts here.
    func connectThroughSidecar() -> SessionHarness {
        let other = Replica(
            node: NodeID(name: "entry", epoch: 1), store: ShardedStore(replica.store.configuration),
            clock: HybridLogicalClock(maximumOffset: .milliseconds(500)))
        place(other)
        let facilities = ClientFacilities(replica: other)
        facilities.hostScripts(.untimed)
        let harness = SessionHarness(facilities: facilities)
        (harness.node, harness.replica) = (self, other)
        return harness
    }

    /// A new memcached client of a sidecar that owns nothing; the nodes share a clock, as messages would carry it.
    func connectMemcachedThroughSidecar(tally: CommandTally? = nil) -> SessionHarness {
        let other = Replica(
            node: NodeID(name: "entry", epoch: 1), store: ShardedStore(replica.store.configuration),
            clock: replica.clock)
        place(other)
        var configuration = SessionConfiguration.untimed
        configuration.dialect = .memcached
        let harness = SessionHarness(
            configuration: configuration, facilities: ClientFacilities(replica: other), tally: tally)
        (harness.node, harness.replica) = (self, other)
        return harness
    }

    func answer(_ request: CacheRequest, at now: WallTime) -> CacheAnswer {
        var effects = DataPlaneEffects()
        return switch plane.begin(request, at: Self.moment(now), into: &effects) {
        case .answered(let answer): answer
        case .pending: effects.completed.last?.answer ?? .failed(.notReady)
        }
    }

    func findings(_ clusterQuery: ClusterQuery, at now: WallTime) -> Result<
        ClusterQueryResults, OperationFailure
    > {
        var effects = DataPlaneEffects()
        _ = plane.begin(clusterQuery, at: Self.moment(now), into: &effects)
        return effects.completedQueries.last?.result ?? .failure(.notReady)
    }

    private static func moment(_ wall: WallTime) -> Moment {
        Moment(instant: Instant(nanoseconds: wall.milliseconds * 1_000_000), wall: wall)
    }
}

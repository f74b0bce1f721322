import GridIdentity
import GridPlacement
import GridStore
import GridVersioning
import Testing

@testable import GridNode

/// What the sessions of a node share that is alone and owns all keys.
func makeLoneReplica(maximumValueByteCount: Int = 1_024) throws -> Replica {
    let node = NodeID(name: "solo", epoch: 1)
    let address = try #require(NodeAddress(host: "10.0.0.1", port: 7_000))
    let store = StoreConfiguration(
        shardCount: 1, memoryLimitInBytes: 16 << 20, maximumValueByteCount: maximumValueByteCount, hashSeed: 7
    )
    let replica = Replica(
        node: node, store: ShardedStore(store),
        clock: HybridLogicalClock(maximumOffset: .milliseconds(500)))
    let table = PlacementTable(
        members: [RingMember(id: node)], configuration: PlacementConfiguration(replicaCount: 1))
    replica.publish(Ownership(table: table, localIndex: 0, addresses: [address], outboxes: [nil]))
    replica.slots.settleEverything()
    return replica
}

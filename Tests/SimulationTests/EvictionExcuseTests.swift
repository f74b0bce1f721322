import GridConfiguration
import GridDeterminism
import GridIdentity
import GridStore
import GridVersioning
import Testing

@testable import GridNode
@testable import GridSimulatedCluster
@testable import GridSimulator

@Suite("What an eviction excuses")
struct EvictionExcuseTests {
    @Test("Evicted tombstones excuse a lost entry only in their own slot", arguments: [false, true])
    func tombstones(areInSlot: Bool) throws {
        var scenario = Scenario(name: "x")
        (scenario.nodeCount, scenario.comparesCopies) = (1, false)
        (scenario.duration, scenario.settleTime, scenario.workload.operationsPerSecond) = (
            .seconds(2), .zero, 1
        )
        scenario.configuration.storage.memoryLimitInMebibytes = 2
        scenario.configuration.storage.maximumValueInMebibytes = 1
        let world = World(scenario, seed: 1)
        _ = world.run()
        let life = try #require(world.members[0].life)
        let (replica, wall, key) = (
            life.replica, world.members[0].wall(at: world.now), world.inspector.keys[0].bytes
        )
        // The defect: this write is acknowledged, and never stored.
        let lost = replica.nextVersion(at: wall)
        let tag = areInSlot ? String(decoding: key, as: UTF8.self) : "other"

        for number in 0..<100_000 {
            let name = Array("{\(tag)}\(number)".utf8)
            _ = replica.merge(
                key: name.span, metadata: .tombstone(version: replica.nextVersion(at: wall)), stored: Span(),
                at: wall)
        }
        life.isStoreUsed = true

        let isExcused = world.inspector.hasAnybodyEvicted(lost.timestamp, of: 0, in: world)
        #expect(life.storeStatistics.evictedTombstoneCount > 0)
        #expect(life.storeStatistics.digestByteCount == 0)
        #expect(isExcused == areInSlot)
    }
}

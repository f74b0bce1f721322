import GridDeterminism
import GridNode
import GridSnapshot
import GridStore
import Testing

@testable import GridSimulatedCluster
@testable import GridSimulator
@testable import GridSnapshotFormat

/// Four members have one copy of each key; three have room for all keys, and one has not.
@Suite("Members that stop and start one after the other")
struct OrderedRestartTests {
    private static let keyCount = 480

    private let world: World
    private let disk = SimulatedDisk(chance: RandomStream(key: 1))
    private let cluster: RestartCluster
    private var clients: RestartClients

    init() throws {
        var settings = MemberSettings()
        (settings.virtualNodeCount, settings.maximumValueByteCount) = (16, 1 << 16)
        (settings.memoryLimitInBytes, settings.replicaCount) = (2 << 20, 1)
        world = World(
            hosting: Array(repeating: (settings, ""), count: 4), network: NetworkConditions(), seed: 1)
        cluster = RestartCluster(in: world, on: disk)
        clients = RestartClients(
            keyCount: Self.keyCount, valueByteCounts: 7_000...7_000, of: cluster, in: world,
            chance: RandomStream(key: 1))
        try startInOrder()
        clients.fill()
    }

    private func startInOrder() throws {
        for member in 0..<4 {
            cluster.start(member)
            try #require(cluster.awaitService())
        }
        world.cluster.advance(by: .seconds(1))
    }

    private func stop(_ processes: [RestartCluster.Process]) throws {
        processes.forEach(cluster.terminate)
        try #require(
            world.cluster.live(until: world.now + .seconds(90)) { processes.allSatisfy(\.life.isOver) })
    }

    @Test("The first member takes a handoff of keys that it has evicted during its restore")
    mutating func handoffAfterRefill() throws {
        defer { cluster.finish() }
        try stop(cluster.running)
        try startInOrder()
        try #require(cluster.running[0].life.replica.store.statistics.evictionCount > 0)

        try stop([cluster.running[3]])

        let problems = (0..<Self.keyCount).compactMap { clients.read($0, .exact).problem }
        #expect(problems == [])
    }

    @Test("The retention after a base spares a change record that is written before it")
    func earlyChangeRecord() throws {
        defer { cluster.finish() }
        let leavers = Array(cluster.running[1...])
        leavers.forEach(cluster.terminate)
        try #require(world.cluster.live(until: world.now + .seconds(5)) { !disk.manifests.isEmpty })
        let record = "changes/\(try #require(try SnapshotShelf(disk).ids().first))-1"

        try disk.write([1], to: record)
        world.cluster.advance(by: .seconds(1))

        #expect(try disk.list("shares/").isEmpty && disk.read(record, in: nil) != nil)
    }
}

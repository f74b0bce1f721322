import GridConfiguration
import GridDocument
import GridMembership
import GridNode
import GridReplication
import GridScenarioFiles
import GridSimulator
import Testing

@testable import GridSimulatedCluster

@Suite("Configured members of scenarios")
struct ScenarioConfigurationTests {
    @Test("A scenario takes the settings of gridcached, and the members get them")
    func settings() throws {
        let scenario = try ScenarioDocumentTests.read(
            "{name: x, config: {probe_interval: 300ms, failure_timeout: 200ms, storage: {max_memory_mb: 32}}}"
        )
        let settings = scenario.configuration.memberSettings

        #expect(settings.membership.probeInterval == .milliseconds(300))
        #expect(settings.memoryLimitInBytes == 32 << 20)
        #expect(settings.replicaCount == 3)
    }

    @Test("The number of shards is fitted to the memory unless it is set")
    func shards() throws {
        let small = try ScenarioDocumentTests.read("{name: x, config: {storage: {max_memory_mb: 32}}}")
        let set = try ScenarioDocumentTests.read("{name: x, config: {storage: {shard_count: 8}}}")

        #expect(small.configuration.storage.shardCount == 1)
        #expect(set.configuration.storage.shardCount == 8)
    }

    @Test("The settings of a production file count, and what belongs to its machine is ignored")
    func production() throws {
        var scenario = try ScenarioDocumentTests.read(
            "{name: x, config: {replica_count: 2, batch_window: 5ms}}")
        let file = """
            local_node_id: cache-17
            local_address: 10.1.2.3:7946
            seed_addrs: [10.1.2.4:7946]
            replica_count: 5
            write_concern: quorum
            resp: {bind_addr: "10.1.2.3:6379"}
            """
        try scenario.configure(with: Array(file.utf8), fileName: "production.yaml")

        #expect(scenario.replicaCount == 5)
        #expect(scenario.configuration.member.dataPlane.batchWindow == .milliseconds(5))
        #expect(scenario.workload.writeConcern == .quorum)
        scenario.duration = .seconds(5)
        scenario.settleTime = .seconds(20)
        scenario.nodeCount = 5
        #expect(World(scenario, seed: 1).run().violations.map(\.details) == [])
    }

    @Test(
        "A node's file gives simulated members the reads that it gives the node",
        arguments: [
            ("replica_count: 2", true), ("read_from_primary: false", false), ("near_cache_size: 10", false),
            ("write_concern: local", false), ("resp:\n  replica_addr: ${POD_IP}:6380", false),
        ])
    func reads(file: String, readsFromPrimary: Bool) throws {
        var scenario = try ScenarioDocumentTests.read("name: x")

        try scenario.configure(with: Array(file.utf8), fileName: "production.yaml")

        #expect(scenario.configuration.member.readsFromPrimary == readsFromPrimary)
    }

    @Test("Nodes that are told to use QUIC talk of each other in datagrams")
    func transport() throws {
        var scenario = try ScenarioDocumentTests.read("{name: x, config: {network: {type: quic}}}")
        #expect(scenario.network.maximumDatagramByteCount == 1_100)

        try scenario.configure(with: Array("network: {type: tcp}".utf8), fileName: "production.yaml")
        #expect(scenario.network.maximumDatagramByteCount == nil)
    }

    @Test("Settings that contradict the limits of a random scenario suit it without them")
    func limits() throws {
        let file = Array("storage: {max_value_mb: 8}".utf8)
        let seed = try #require(
            (1...100).first { Scenario.random(seed: $0).configuration.storage.memoryLimitInMebibytes == 2 })
        var scenario = Scenario.random(seed: seed)
        #expect(throws: DocumentProblems.self) { try scenario.configure(with: file, fileName: "x.yaml") }

        scenario = .random(seed: seed, hasLimits: false)
        try scenario.configure(with: file, fileName: "x.yaml")
        #expect(scenario.configuration.storage.maximumValueInMebibytes == 8)
    }

    @Test("A faster failure detection finds a silent member sooner in a simulation as well")
    func effect() throws {
        let text = """
            name: x
            duration: 20s
            settle: 0
            nodes: {count: 4}
            workload: {operations_per_second: 1}
            timeline: [{at: 8s, pause: b for 12s}]

            """
        let usual = World(try ScenarioDocumentTests.read(text), seed: 1).run()
        let fast = World(
            try ScenarioDocumentTests.read(
                text + "config: {probe_interval: 200ms, failure_timeout: 100ms, suspect_timeout: 400ms}\n"),
            seed: 1
        ).run()

        let (late, early) = (Self.timeOfDeath(usual), Self.timeOfDeath(fast))
        #expect(early < late, "\(early) and \(late)")
        #expect(early.hasPrefix("   8.") || early.hasPrefix("   9."), "\(early)")
    }

    /// When the first member says that another one is dead.
    private static func timeOfDeath(_ report: SimulationReport) -> String {
        report.timeline.first { $0.text.contains("is dead") }?.line ?? "nobody died"
    }
}

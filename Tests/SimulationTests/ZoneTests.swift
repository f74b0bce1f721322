import GridDeterminism
import GridReplication
import GridStore
import Testing

@testable import GridSimulatedCluster
@testable import GridSimulator

@Suite("Simulated zones")
struct ZoneTests {
    /// Six nodes with three copies in two zones, 20 ms apart each way.
    private func twoZones(workload: String, _ more: String = "") throws -> Scenario {
        try ScenarioDocumentTests.read(
            """
            name: x
            nodes: {count: 6, zones: [east, west]}
            between_zones: {delay: 20ms}
            config: {replica_count: 3, virtual_nodes: 16}
            duration: 10s
            settle: 0s
            workload: {clients: 6, from: 6s, fill: 500ms, conditional_percent: 0, \(workload)}
            \(more)
            """)
    }

    @Test("A pair of zones has its own delay in both directions, and all others the common one")
    func delays() throws {
        let scenario = try ScenarioDocumentTests.read(
            """
            name: x
            nodes: {count: 4, zones: [p, q, r]}
            between_zones: {delay: 5ms, pairs: [{zones: [r, p], delay: 9ms}]}
            """)
        let network = World(scenario, seed: 1).cluster.network

        #expect(
            [(0, 3), (0, 1), (0, 2), (2, 0)].map { network[$0, $1].zoneDelay.wholeMilliseconds } == [
                0, 5, 9, 9,
            ])
        #expect(
            scenario.explanation.contains("Between r and p, 9ms more each way.\n  Between other zones, 5ms"))
    }

    @Test("Requests that need all owners wait for the other zone, and their bytes are counted")
    func crossings() throws {
        let scenario = try twoZones(
            workload: "write_concern: all, read_level: all, value_size: 100B",
            "expect: {cross_zone_reads: 100%, cross_zone_writes: 100%, cross_zone_bytes: 100KiB to 2MiB}")

        #expect(World(scenario, seed: 1).run().violations == [])
    }

    @Test("With a copy in each of two zones, reads stay in their zone")
    func reads() throws {
        let scenario = try twoZones(
            workload: "write_concern: one, read_level: one, write_percent: 10, keys: {count: 500}",
            "expect: {cross_zone_reads: at most 1%, read_availability: 100%, write_availability: 100%}")

        #expect(World(scenario, seed: 1).run().violations == [])
    }

    @Test("Under load, writes of concern local stay in their zone and are read back")
    func localLoad() throws {
        let scenario = try twoZones(
            workload: "write_concern: local, read_level: one, delete_percent: 15, keys: {count: 10}, "
                + "sequences: {local_percent: 50, pause: 20ms}",
            "expect: {cross_zone_writes: 0%}")

        let report = World(scenario, seed: 1).run()

        #expect(report.violations == [])
        #expect(report.coverage[.ownWrites].checked > 200)
    }

    @Test("Each kind of local write is answered within the zone, and read back at its node")
    func localWrites() throws {
        let world = World(try twoZones(workload: "keys: {count: 1}"), seed: 1)
        world.cluster.startMembers()
        world.cluster.advance(by: .seconds(6))
        let label = EntryLabel(tags: [try #require(TagID(rawValue: 2))])

        for number in 0..<36 {
            let (key, member) = (Array("local-\(number)".utf8), number % 6)
            let steps: [(update: EntryUpdate, value: [UInt8]?)] = [
                (EntryUpdate(key: key, value: .store([1])), [1]),
                (EntryUpdate(key: key, condition: .ifPresent, value: .delete), nil),
                (EntryUpdate(key: key, value: [2], behind: label, expiry: .never), [2]),
                (EntryUpdate(key: key, value: .delete), nil),
            ]
            for (step, (update, value)) in steps.enumerated() {
                let start = world.now
                let answer = world.cluster.request(.update(update, concern: .local), life: 1, of: member)
                let time = world.now.elapsed(since: start)
                let read = world.cluster.request(.read(key: key, level: .one), life: 1, of: member)

                let found: [UInt8]? = if case .found(let entry) = read { entry.value } else { nil }
                #expect(
                    answer.account == "applied" && time < .milliseconds(40), "key \(number), step \(step)")
                #expect(
                    found == value && (found != nil || read == .missing),
                    "key \(number), step \(step): \(answer), then \(read)")
            }
        }
    }
}

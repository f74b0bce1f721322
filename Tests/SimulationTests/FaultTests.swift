import GridDeterminism
import GridDocument
import GridScenarioFiles
import Testing

@testable import GridSimulatedCluster
@testable import GridSimulator

@Suite("Faults")
struct FaultTests {
    private static func scenario(_ text: String, settle: String = "40s") throws -> Scenario {
        try ScenarioReader.read(Array("name: test\nsettle: \(settle)\n\(text)".utf8), fileName: "test.yaml")
    }

    @Test(
        "Every kind reads its example, and what is written of it is read back",
        arguments: FaultForm.all.map(\.key))
    func forms(key: String) throws {
        let form = try #require(FaultForm.all.first { $0.key == key })
        let nodes = "nodes: {count: 3, zones: [x, y, z]}\n"

        let scenario = try Self.scenario(nodes + "timeline:\n  - {at: 2s, \(key): \(form.example)}\n")
        let timed = try #require(scenario.timeline.first)
        let entry = timed.fault.document(at: timed.at).jsonLine
        let again = try Self.scenario(nodes + "timeline:\n  - \(entry)\n")

        #expect(again.timeline == scenario.timeline)
        #expect(timed.fault.account != "")
    }

    @Test("A zone stands for its members")
    func zones() throws {
        let scenario = try Self.scenario(
            "nodes: {count: 5, zones: [x, y]}\ntimeline:\n  - {at: 1s, crash: 'zone:x'}\n  - {at: 2s, pause: zone:y a for 1s}\n"
        )

        #expect(scenario.timeline.map(\.fault) == [.crash([0, 2, 4]), .pause([0, 1, 3], .seconds(1))])
    }

    @Test(
        "A broken entry is refused with its line",
        arguments: [
            "slow: b by 5ms", "clog: 3s", "clock_drift: b by 70%", "exchange_addresses: b with b",
            "memory_limit: b to 1KiB", "crash: zone:x", "restart: q", "flap: {from: a, to: b, down: 1s}",
            "flap: {from: a, and: b, down: 1s, up: 1s}", "flap: {between: a, and: b, down: 0s, up: 1s}",
        ])
    func mistakes(text: String) throws {
        #expect {
            try Self.scenario("timeline:\n  - {at: 8s, \(text)}\n")
        } throws: { error in
            "\(error)".contains("test.yaml:4:")
        }
    }

    /// A run whose only event of interest is a timeline, in three or four lines of YAML.
    private static func report(
        _ timeline: String, workload: String = "{operations_per_second: 20}", settle: String = "40s"
    ) throws -> SimulationReport {
        let text = """
            nodes: {count: 3, clock_spread: 0}
            duration: 20s
            workload: \(workload)
            timeline:
            \(timeline)

            """
        return World(try scenario(text, settle: settle), seed: 7).run()
    }

    @Test("A restart under the former epoch brings the same identity back, and the cluster agrees on it")
    func restartUnchanged() throws {
        let report = try Self.report("  - {at: 8s, crash: b}\n  - {at: 9s, restart_unchanged: b}")

        let starts = report.timeline.map(\.line).filter { $0.contains(" b starts as ") }
        #expect(starts.count == 2)
        #expect(Set(starts.map { $0.suffix(16) }).count == 1)
        #expect(report.violations.map(\.details) == [])
    }

    @Test("Two members that exchange their addresses are told apart by their names")
    func exchangedAddresses() throws {
        let report = try Self.report(
            "  - {at: 8s, crash: [b, c]}\n  - {at: 9s, exchange_addresses: b with c}\n"
                + "  - {at: 9500ms, restart: b}\n  - {at: 14s, restart: c}")

        #expect(report.violations.map(\.details) == [])
        #expect(report.convergenceTime != nil)
    }

    @Test("A clock that gains two fifths is four seconds ahead after ten, and its owner's epoch with it")
    func drift() throws {
        let report = try Self.report(
            "  - {at: 2s, clock_drift: b by 40%}\n  - {at: 10s, crash: b}\n  - {at: 12s, restart: b}",
            settle: "0")

        let epochs = report.timeline.map(\.line).filter { $0.contains(" b starts as ") }
            .compactMap { UInt64($0.drop { $0 != "#" }.dropFirst()) }
        #expect(epochs.count == 2)
        #expect(epochs[1] == 1_700_000_000_000 + 12_000 + 4_000)
    }

    /// Keys are written once, and deleted for longer than their tombstones are kept.
    private static func reportOfDeletes(during timeline: String) throws -> SimulationReport {
        let text = """
            nodes: {count: 3}
            duration: 85s
            config: {replica_count: 2, virtual_nodes: 16, storage: {tombstone_grace: 30s}}
            workload:
              {operations_per_second: 5, keys: {count: 60}, fill: 6s, write_percent: 0, delete_percent: 30,
               conditional_percent: 0, expiring_percent: 0, until: 30s}
            expect: {lost_keys: 0}
            timeline: [\(timeline)]

            """
        return World(try scenario(text, settle: "20s"), seed: 7).run()
    }

    @Test(
        "A machine that sleeps for longer than tombstones last brings no deleted key back",
        arguments: ["suspend", "suspend_vm"])
    func longSuspend(key: String) throws {
        // Nothing waits in its sockets that would tell it the time.
        let report = try Self.reportOfDeletes(
            during: "{at: 12s, \(key): b for 68s}, {at: 12s, partition: [[b], [a, c]]}, {at: 82s, heal: true}"
        )

        #expect(report.violations.map(\.details) == [])
        #expect(report.marks[.tombstoneCollected] > 0)
    }

    @Test("A wall clock that is ahead by more than that costs no member its entries")
    func stepBeyondTombstones() throws {
        let report = try Self.reportOfDeletes(
            during: "{at: 12s, clock_step: b by 1h}, {at: 60s, clock_step: b by -1h}")

        #expect(report.violations.map(\.details) == [])
    }

    @Test("A store that restarts with a small limit evicts, and nobody takes that for loss")
    func memoryLimit() throws {
        let report = try Self.report(
            "  - {at: 4s, memory_limit: b to 1MiB}\n  - {at: 5s, crash: b}\n  - {at: 6s, restart: b}",
            workload: "{operations_per_second: 20, keys: {count: 200}, value_size: 20KiB to 30KiB}")

        #expect(report.marks[.entryEvicted] > 0)
        #expect(report.violations.map(\.details) == [])
    }

    @Test("What is clogged arrives late, and forgotten connections are made anew")
    func ways() throws {
        let clogged = try Self.report("  - {at: 8s, clog: b for 2s}")
        let forgotten = try Self.report("  - {at: 8s, forget_connections: b}")

        #expect(clogged.violations.map(\.details) == [])
        #expect(clogged.marks[.connectionForgotten] == 0)
        #expect(forgotten.marks[.connectionForgotten] > 0)
        #expect(forgotten.violations.map(\.details) == [])
        #expect(forgotten.convergenceTime != nil)
    }

    @Test(
        "A way that flaps goes down and comes up in its rhythm, in the directions that were named, until it is healed"
    )
    func flap() {
        let world = World(Scenario(name: "x"), seed: 1)
        /// Whether the ways from a to b, from b to a and from a to c are open.
        func ways() -> [Bool] {
            [(0, 1), (1, 0), (0, 2)].map { world.cluster.network.isOpen(from: $0, to: $1) }
        }
        func flap(isOneWay: Bool) -> Fault {
            .flap(Flap(from: [0], to: [1], isOneWay: isOneWay, downTime: .seconds(1), upTime: .seconds(4)))
        }

        world.cluster.undergo(flap(isOneWay: false))
        for _ in 0..<3 {
            #expect(ways() == [false, false, true])
            world.cluster.advance(by: .seconds(1))
            #expect(ways() == [true, true, true])
            world.cluster.advance(by: .seconds(4))
        }
        // It replaces the other one in its direction.
        world.cluster.undergo(flap(isOneWay: true))
        world.cluster.advance(by: .milliseconds(500))
        #expect(ways() == [false, false, true])
        world.cluster.undergo(.partition([[0, 1]]))
        world.cluster.advance(by: .seconds(1))
        #expect(ways() == [true, true, false])
        world.cluster.undergo(.heal)
        for _ in 0..<20 {
            #expect(ways() == [true, true, true])
            world.cluster.advance(by: .milliseconds(500))
        }
    }

    @Test("Who is cut off again and again stays away in the end, and comes back when its link is whole")
    func holdDown() throws {
        var scenario = try ShippedScenario.named("loose-plug")
        scenario.workload.operationsPerSecond = 5
        scenario.timeline[1].at = .seconds(89)
        scenario.duration = .seconds(95)

        let report = World(scenario, seed: 1).run()

        #expect(report.violations.map(\.details) == [])
        #expect(report.outcomes[.verdicts] == 3)
        #expect(report.marks[.heldDown] > 0)
    }

    @Test("A slow member answers late and is not taken for dead while it answers at all")
    func slow() throws {
        let report = try Self.report("  - {at: 8s, slow: b by 2ms for 10s}", settle: "0")

        #expect(report.violations.map(\.details) == [])
        #expect(report.marks[.deathDeclared] == 0)
        #expect(
            report.digest != (try Self.report("  - {at: 8s, slow: b by 1us for 10s}", settle: "0")).digest)
    }

    @Test("A line sends its bytes one after the other, however many connections share it")
    func bandwidth() {
        var conditions = NetworkConditions()
        conditions.bytesPerSecond = 1_000_000
        var way = Way()

        let first = way.transmit(byteCount: 1_000, at: Instant(nanoseconds: 5_000), conditions)
        let second = way.transmit(byteCount: 500, at: Instant(nanoseconds: 6_000), conditions)

        #expect(first == Instant(nanoseconds: 1_005_000))
        #expect(second == Instant(nanoseconds: 1_505_000))
    }
}

import GridScenarioFiles
import GridSimulator
import Testing

@testable import GridSimulatedCluster

@Suite("What a run says of itself")
struct HonestOutcomeTests {
    private func scenario(_ fields: String, trace: String = "") throws -> Scenario {
        try ScenarioReader.read(Array("{name: x, settle: 0s, \(fields)}".utf8), fileName: "x.yaml") { _ in
            .success(Array(trace.utf8))
        }
    }

    @Test("Requests that fail while the cluster starts count for the warm-up alone")
    func warmUp() throws {
        let outcomes = World(try scenario("duration: 5s, workload: {operations_per_second: 50}"), seed: 1)
            .run().outcomes

        #expect(outcomes[.readAvailability] == 1_000_000 && outcomes[.writeAvailability] == 1_000_000)
        #expect(outcomes[.warmUpAvailability]! < 1_000_000 && outcomes[.warmUp]! < 5_000_000_000)
    }

    @Test(
        "A file that spells defaults out gives the scenario of one that does not",
        arguments: [
            "read_level: one\nwrite_concern: one", "network: {type: tcp}", "storage: {max_memory_mb: 1024}",
        ])
    func defaults(spelled: String) throws {
        var terse = try scenario("network: {datagrams: 1100B}, workload: {read_level: all}")
        var explicit = terse
        try terse.configure(with: Array("replica_count: 3".utf8), fileName: "a.yaml")
        try explicit.configure(with: Array("replica_count: 3\n\(spelled)".utf8), fileName: "b.yaml")

        #expect(terse == explicit)
    }

    @Test("A run without a request fails, and a trace that is cut says so")
    func cut() throws {
        let report = World(
            try scenario("duration: 1s, workload: {trace: t}", trace: "100s 0 read 6\r200s 0 read 7"), seed: 1
        ).run()

        #expect(report.violations.map(\.details) == ["the run did nothing: no request was made"])
        #expect(
            report.summary(path: "x", style: .plain).contains(
                "The trace is cut after 0 of 2 requests: the clients stop at 1s, and the trace needs 3m21s."))
    }

    @Test("Named keys are numbered, and a trace with its own clock begins when the cluster is up")
    func names() throws {
        let trace = "90,a,1,9,7,set,0\n91,b,1,9,7,set,0\n92,a,1,9,7,get,0\n"
        let workload = try scenario("workload: {trace: t, keys: {count: 1}}", trace: trace).workload

        #expect(workload.keyCount == 2 && workload.trace?.requests.map(\.key) == [0, 1, 0])
        #expect(workload.trace?.requests.map(\.at) == [5_200, 6_200, 7_200].map { .milliseconds($0) })
    }
}

import GridConfiguration
import GridDocument
import GridScenarioFiles
import GridSimulator
import Testing

@Suite("Variables in scenarios")
struct ScenarioVariableTests {
    private func read(_ text: String, _ environment: (String, String)...) throws(DocumentProblems) -> Scenario
    {
        try ScenarioReader.read(Array(text.utf8), fileName: "x.yaml", environment: environment)
    }

    @Test("Variables are expanded in fields, settings and faults")
    func expanded() throws {
        let text = """
            name: x
            nodes: {count: ${NODES}}
            config: {replica_count: ${REPLICAS:-2}}
            timeline: [{at: 1s, pause: ${NODE} for 3s}]
            """
        let plain =
            "name: x\nnodes: {count: 5}\nconfig: {replica_count: 2}\ntimeline: [{at: 1s, pause: b for 3s}]"

        #expect(try read(text, ("NODES", "5"), ("NODE", "b")) == read(plain))
    }

    @Test("An unset variable is an error with its place")
    func unset() {
        let error = #expect(throws: DocumentProblems.self) { try read("name: x\nconfig: {ttl: ${TTL}}") }

        #expect(
            error?.description
                == "x.yaml:2:15: config.ttl: the environment variable TTL is not set; export it, or give a default "
                + "with ${TTL:-default}")
    }

    @Test("A production file needs no variables for its machine's settings, and their values are not kept")
    func machineSettings() throws {
        let text =
            "local_node_id: ${HOSTNAME}\nseed_addrs: [${SEED}]\nnetwork: {secret_file: ${SECRET}}\nttl: ${TTL}"
        var scenario = try read("name: x")

        try scenario.configure(
            with: Array(text.utf8), fileName: "p.yaml", environment: [("SECRET", "s"), ("TTL", "5m")])

        var plain = try read("name: x")
        try plain.configure(with: Array("ttl: 5m".utf8), fileName: "p.yaml")
        #expect(scenario == plain)
    }

    @Test("A written scenario reads back the same in any environment", arguments: [nil, "00ff"] as [String?])
    func roundTrip(digest: String?) throws {
        var scenario = Scenario(name: "${A} $${B} ${")
        scenario.recording.digest = digest

        #expect(try read(scenario.document.jsonText, ("A", "a")) == scenario)
    }

    @Test("A recording is taken literally")
    func recording() throws {
        let text =
            #"{"name": "${A}", "config": {"local_node_id": "${HOSTNAME}"}, "recorded": {"digest": "00ff"}}"#

        let scenario = try read(text, ("A", "a"))

        #expect(scenario.name == "${A}")
        #expect(scenario.configuration.node.name == "${HOSTNAME}")
    }
}

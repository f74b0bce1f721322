import GridDocument
import GridSimulator
import Testing

@Suite("Explained scenarios")
struct ExplanationTests {
    @Test("A scenario is told in plain words: what differs from the defaults, who asks, and what happens")
    func words() throws {
        let scenario = try ScenarioDocumentTests.read(
            """
            {name: x, description: A story., nodes: {count: 4, zones: [north, south]}, config: {replica_count: 2},
            network: {loss: 0.5%}, workload: {keys: {count: 100, distribution: zipf}, cache_aside: true},
            timeline: [{at: 8s, crash: b}], random_faults: {every: 5s, kinds: [pause]}}
            """)
        let lines = scenario.explanation.split(separator: "\n").map { $0.drop { $0 == " " } }

        for line in [
            "x: A story.", "4 nodes, a to d, that start 100ms apart; each has 2 data planes.",
            "They are assigned round-robin to the zones north, south.", "replica_count is 2, not 3",
            "Links have a delay of at least 100us and 300us on average; 0.5% packet loss.",
            "Requests follow a Zipf distribution over 100 keys, with exponent 0.99.",
            "After a miss, a client writes the key (cache-aside).", "at 8s: crash b",
            "about every 5s, chosen by the seed: pause",
            "at 30s: the clients stop; the network and the clocks are repaired; stopped nodes stay down",
            "until 1m30s, or longer: the cluster settles",
        ] {
            #expect(lines.contains(line[...]), "\(line)")
        }
    }

    @Test("Everything about the network is told, and that not all is repaired")
    func whole() throws {
        let scenario = try ScenarioDocumentTests.read(
            """
            {name: x, heal: core, network: {reordering: 2%, bandwidth: 1MB, datagrams: 1200B, duplication: 3%},
            timeline: [{at: 8s, network: {delay_mean: 5ms}}]}
            """)

        for part in [
            "2% reordering", "a bandwidth of 1MB/s",
            "3% datagram duplication",
            "at 8s: the network changes to a delay of at least 100us and 5ms on average",
            "a subset of the nodes, chosen by the seed, is repaired; the others stay faulty",
        ] {
            #expect(scenario.explanation.contains(part), "\(part)")
        }
        #expect(!scenario.explanation.contains("loss"))
    }
}

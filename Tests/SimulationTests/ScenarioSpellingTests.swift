import GridDocument
import GridSimulator
import Testing

@Suite("Spellings in scenarios")
struct ScenarioSpellingTests {
    @Test(
        "An ordinary spelling means what the canonical one does",
        arguments: [
            ("compare_copies: False", "compare_copies: false"), ("nodes: {count: 4.0}", "nodes: {count: 4}"),
            ("description:", "description: ''"), ("timeline:", "timeline: []"),
            ("duration: 2 min", "duration: 2m"),
            ("network: {corruption: 1.53e-04}", "network: {corruption: 0.000153}"),
            ("network: {bandwidth: 10 MB/s}", "network: {bandwidth: 10MB}"),
            ("workload: {write_concern: ' Quorum '}", "workload: {write_concern: quorum}"),
            ("workload: {write_percent: 35%}", "workload: {write_percent: 35}"),
            ("workload: {value_size: 16 B to 1 Ki}", "workload: {value_size: 16B to 1KiB}"),
            (
                "workload: {value_size: [90 % of 100 B, 10% of 1 KiB TO 4 KiB]}",
                "workload: {value_size: [90% of 100B, 10% of 1KiB to 4KiB]}"
            ),
            ("expect: {lag_p99: At most 500 ms}", "expect: {lag_p99: at most 500ms}"),
            ("timeline: [{at: 1 s, pause: 'A, b For 3 s'}]", "timeline: [{at: 1s, pause: a b for 3s}]"),
            ("timeline: [{at: 1s, slow: b by 5 ms for 2 s}]", "timeline: [{at: 1s, slow: b by 5ms for 2s}]"),
            ("timeline: [{at: 1s, heal: Yes}]", "timeline: [{at: 1s, heal: true}]"),
            (
                "config: {replication_timeout: 3s, failure_timeout: 5s, network: {max_idle: 8}}",
                "config: {write_timeout: 3s}"
            ),
            ("config: {storage: {max_memory_mb: 1GB}}", "config: {storage: {max_memory_mb: 1024}}"),
        ])
    func spelling(written: String, canonical: String) throws {
        #expect(
            try ScenarioDocumentTests.read("name: x\n\(written)")
                == ScenarioDocumentTests.read("name: x\n\(canonical)"))
    }
}

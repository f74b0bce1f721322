import GridDocument
import GridYAML
import Testing

@testable import gridctl

@Suite("What the doctor finds")
struct DiagnosisTests {
    private static let healthy = [
        "status": "answered", "zone": "''", "memory_used_bytes": "\(100 << 20)",
        "memory_limit_bytes": "\(1_000 << 20)",
        "can_take_over": "true", "version": "'1.0'", "clock_offset_ms": "0", "estimated_leave_seconds": "5",
        "leave_limit_seconds": "60", "certificate_expires_at_ms": "null", "is_snapshot_failing": "false",
        "settings": "{ttl: '0'}",
    ]

    /// Three members with two copies; `all` changes each of them, and `last` the third.
    private func diagnosis(
        all: [String: String] = [:], last: [String: String] = [:], evictionCount: Int = 0, node: String = ""
    ) throws -> Diagnosis {
        let members = ["a", "b", "c"].map { name in
            let fields = Self.healthy.merging(all) { $1 }.merging(name == "c" ? last : [:]) { $1 }
            return "{name: \(name), weight: 1, " + fields.map { "\($0): \($1)" }.joined(separator: ", ") + "}"
        }
        let text = """
            {\(node) node: a, replica_count: 2, now_ms: 1000, sync: {is_complete: true}, total: {evictions: \(evictionCount)},
             members: [\(members.joined(separator: ", "))]}
            """
        let document = try DocumentReader.read(Array(text.utf8), fileName: "answer")
        return Diagnosis(cluster: document, load: document)
    }

    @Test("A healthy cluster has no finding")
    func health() throws { #expect(try diagnosis().text == "Found no problem in 3 members.") }

    @Test(
        "Each trouble is one finding that names its member",
        arguments: [
            ("state", "dead", "members"), ("status", "silent", "members"), ("version", "'1.1'", "versions"),
            ("settings", "{ttl: 1h}", "settings"),
            ("memory_limit_bytes", "\(500 << 20)", "memory"), ("can_take_over", "false", "memory"),
            ("estimated_leave_seconds", "61", "leave"), ("clock_offset_ms", "-300", "clocks"),
            ("certificate_expires_at_ms", "86400000", "certificates"),
            ("is_snapshot_failing", "true", "snapshots"), ("is_address_wrong", "true", "addresses"),
        ])
    func trouble(field: String, value: String, check: String) throws {
        let findings = try diagnosis(last: [field: value]).findings

        #expect(findings.map(\.check) == [check])
        #expect(findings.first?.problem.contains("'c'") == true)
    }

    @Test("A node that is not ready, or whose seed has never answered, does not pass")
    func joining() throws {
        let node = "is_ready: false, obstacle: it is syncing, unanswered_seeds: ['10.0.0.33:7946'],"

        #expect(
            try diagnosis(node: node).findings.map(\.problem) == [
                "This node is not ready: it is syncing.",
                "No member has been found at the seeds '10.0.0.33:7946'.",
            ])
    }

    @Test("A loopback address is a finding only beside other addresses")
    func loopback() throws {
        let local = ["state": "alive", "address": "'127.0.0.1:7946'"]

        #expect(try diagnosis(all: local).findings == [])
        #expect(
            try diagnosis(all: ["state": "alive", "address": "'10.0.0.1:7946'"], last: local).findings.map(
                \.problem)
                == ["At a loopback address, unlike the other members: 'c'."])
    }

    @Test("Zones are compared by their memory, and a member without one is named")
    func zones() throws {
        #expect(
            try diagnosis(all: ["zone": "east"], last: ["zone": "west"]).findings.map(\.problem) == [
                "The zones are uneven: 'east' has 2000 MiB, 'west' has 1000 MiB."
            ])
        #expect(
            try diagnosis(all: ["zone": "east"], last: ["zone": "''"]).findings.map(\.problem) == [
                "Without a zone: 'c'."
            ])
    }

    @Test("Data that fits only while no node is lost is a finding, unless the cache evicts anyway")
    func headroom() throws {
        let full = ["memory_used_bytes": "\(700 << 20)"]

        #expect(try diagnosis(all: full).findings.map(\.check) == ["memory"])
        #expect(try diagnosis(all: full, evictionCount: 1).findings == [])
    }
}

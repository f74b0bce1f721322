import Foundation
import GridCache
import GridCacheTesting
import GridDeterminism
import GridMonitoring
import GridRuntime
import Testing

@testable import GridAdmin

@Suite("Metrics")
struct MetricTests {
    /// What `/metrics` of a member of three tells.
    static func snapshot() async throws -> MetricSnapshot {
        let cluster = try TestCluster(memberCount: 3, seed: 1)
        for number in 0..<50 { try await cluster[0].cache.set("key \(number)", to: "value", concern: .all) }
        var http = HTTPStatistics()
        http.responseCounts = [.ok: 3, .notFound: 1]
        http.times.add(.milliseconds(3))
        return MetricSnapshot(
            version: "0.1", startedAt: WallTime(milliseconds: 1_500),
            member: MemberSnapshot(of: cluster[0].cache), clients: nil, http: http, cutConnectionCount: 0,
            process: .current)
    }

    @Test("Names follow the conventions of Prometheus")
    func names() {
        #expect(Set(Metric.all.map(\.name)).count == Metric.all.count)
        for metric in Metric.all {
            let words = metric.name.split(separator: "_", omittingEmptySubsequences: false)
            let units = ["bytes", "seconds", "ratio"]
            #expect(words.allSatisfy { !$0.isEmpty && $0.allSatisfy { $0.isLowercase && $0.isASCII } })
            #expect(words[0] == "gridcache" || words[0] == "process", "\(metric.name)")
            #expect((words.last == "total") == (metric.kind == .counter), "\(metric.name)")
            if metric.kind == .histogram { #expect(units.contains { $0 == words.last ?? "" }) }
            #expect(metric.help.hasSuffix(".") && !metric.help.contains("|"), "\(metric.name)")
        }
    }

    @Test("Every line is a comment or a series of the metric above it")
    func syntax() async throws {
        let text = MetricsText.text(of: try await Self.snapshot())

        let label = #"[a-z_]+="([^"\\\n]|\\["\\n])*""#
        let series = try Regex(#"([a-z_]+)(\{\#(label)(,\#(label))*\})? (-?[0-9]+(\.[0-9]+)?)"#)
        var name = ""
        for line in text.split(separator: "\n") {
            if line.hasPrefix("# HELP ") {
                name = String(line.split(separator: " ")[2])
            } else if line.hasPrefix("# TYPE ") {
                #expect(line.hasPrefix("# TYPE \(name) "))
            } else {
                let match = try #require(line.wholeMatch(of: series), "\(line)")
                let found = try #require(match.output[1].substring)
                #expect([name, "\(name)_bucket", "\(name)_sum", "\(name)_count"].contains(String(found)))
            }
        }
        #expect(text.hasSuffix("\n"))
        for metric in Metric.all { #expect(text.contains("# TYPE \(metric.name) \(metric.kind.rawValue)\n")) }
    }

    @Test("A histogram counts everything up to each bound, and the time until a peer has confirmed is one")
    func histograms() async throws {
        let text = MetricsText.text(of: try await Self.snapshot())

        #expect(
            text.contains(
                """
                gridcache_http_response_duration_seconds_bucket{le="0.001"} 0
                gridcache_http_response_duration_seconds_bucket{le="0.005"} 1
                """))
        #expect(text.contains("gridcache_http_response_duration_seconds_sum 0.003\n"))
        #expect(text.contains("gridcache_http_responses_total{code=\"404\"} 1\n"))
        let counts = text.split(separator: "\n").filter {
            $0.hasPrefix("gridcache_replication_lag_seconds_count{peer=")
        }
        #expect(counts.count == 2)
        #expect(counts.allSatisfy { !$0.hasSuffix(" 0") })
    }

    @Test("Commands are counted by family, with a series for every cause of an error")
    func commands() async throws {
        var (snapshot, counts) = (try await Self.snapshot(), FamilyCounts())
        counts.addCalls(9, ofNanoseconds: 50_000)
        counts.addCalls(1, ofNanoseconds: 3_000_000_000)
        counts.addError(.timeout)
        snapshot.families = [.sortedSet: counts]

        let lines = MetricsText.text(of: snapshot).split(separator: "\n")

        #expect(lines.contains(#"gridcache_command_duration_seconds_bucket{family="sorted_set",le="2.5"} 9"#))
        #expect(lines.contains(#"gridcache_command_duration_seconds_count{family="sorted_set"} 10"#))
        #expect(lines.contains(#"gridcache_command_errors_total{family="sorted_set",cause="timeout"} 1"#))
        #expect(lines.contains(#"gridcache_command_errors_total{family="sorted_set",cause="denied"} 0"#))
    }

    @Test("Overflows of a replication queue are counted by peer")
    func overflows() async throws {
        var snapshot = try await Self.snapshot()
        snapshot.member.cache.peers[1].overflowCount = 7

        let text = MetricsText.text(of: snapshot)

        let peer = snapshot.member.cache.peers[1].memberName
        #expect(text.contains("gridcache_replication_queue_overflows_total{peer=\"\(peer)\"} 7\n"))
    }

    @Test("Traffic is counted by zone, whatever its name")
    func zones() async throws {
        let cluster = try TestCluster(zones: ["east", #"we"st"#])
        var snapshot = try await Self.snapshot()
        #expect(!MetricsText.text(of: snapshot).contains("peer_zone="))

        snapshot.member.cache = cluster[0].cache.statistics
        try #require(snapshot.member.cache.zones.count == 2)
        snapshot.member.cache.zones[1].sentByteCount = 7
        let text = MetricsText.text(of: snapshot)

        let labels = #"{peer_zone="we\"st",cross_zone="true"}"#
        #expect(text.contains("gridcache_zone_sent_bytes_total\(labels) 7\n"))
        #expect(text.contains(#"gridcache_zone_members{peer_zone="east",cross_zone="false"} 1"#))
    }

    @Test("Labels and explanations are escaped")
    func escapes() async throws {
        let metric = Metric(.gauge, "gridcache_x", by: "peer", "A \\ \"b\".") { _ in [("a\"\\\n", .count(1))]
        }

        #expect(
            MetricsText.text([metric], of: try await Self.snapshot())
                == "# HELP gridcache_x A \\\\ \"b\".\n# TYPE gridcache_x gauge\ngridcache_x{peer=\"a\\\"\\\\\\n\"} 1\n"
        )
    }

    @Test(
        "Every metric that the alerts and the Grafana dashboard ask for is there",
        arguments: ["prometheus", "grafana"])
    func deployment(folder: String) throws {
        let root = URL(fileURLWithPath: #filePath).deletingLastPathComponent()
            .appendingPathComponent("../../../configs/deploy/\(folder)")
        let names = Set(Metric.all.flatMap { [$0.name, "\($0.name)_bucket"] })

        for file in try FileManager.default.contentsOfDirectory(at: root, includingPropertiesForKeys: nil) {
            let text = try String(contentsOf: file, encoding: .utf8)
            let wanted = Set(text.matches(of: /gridcache_[a-z_]+/).map { String($0.output) })
            #expect(wanted.isSubset(of: names), "\(wanted.subtracting(names)) in \(file.lastPathComponent)")
        }
    }

    @Test("The reference is what the table writes")
    func reference() throws {
        let file = URL(fileURLWithPath: #filePath).deletingLastPathComponent()
            .appendingPathComponent("../../../Sources/GridCache/GridCache.docc/MetricsReference.md")
        if ProcessInfo.processInfo.environment["GRID_WRITE_REFERENCE"] != nil {
            try Data(Metric.referenceText.utf8).write(to: file)
        }

        #expect(
            try String(contentsOf: file, encoding: .utf8) == Metric.referenceText,
            "set GRID_WRITE_REFERENCE and run this test once to write the file anew")
    }
}

import GridCache
import GridDeterminism
import GridDocument
import Testing

@testable import GridAdmin

@Suite("Metrics for OpenTelemetry")
struct OTLPDocumentTests {
    private func text() async throws -> String {
        OTLPDocument(
            snapshot: try await MetricTests.snapshot(), cluster: "grid", node: "a",
            now: WallTime(milliseconds: 2_500)
        ).document.jsonLine
    }

    @Test("Every metric that has a series is sent once, under the name that Prometheus gets")
    func names() async throws {
        let (text, snapshot) = (try await text(), try await MetricTests.snapshot())

        for metric in Metric.all {
            let isThere = !metric.samples(snapshot).isEmpty
            #expect(
                text.split(separator: "\"name\": \"\(metric.name)\"", omittingEmptySubsequences: false).count
                    == (isThere ? 2 : 1), "\(metric.name)")
        }
    }

    @Test("Counts are sums since the start, and a histogram counts what lies between two bounds")
    func values() async throws {
        let text = try await text()

        let frame = #""startTimeUnixNano": "1500000000", "timeUnixNano": "2500000000""#
        #expect(text.contains(#""key": "service.instance.id", "value": {"stringValue": "a"}"#))
        #expect(
            text.contains(
                #""sum": {"aggregationTemporality": 2, "isMonotonic": true, "dataPoints": [{"attributes": "#
                    + #"[{"key": "code", "value": {"stringValue": "200"}}], \#(frame), "asInt": "3"}"#))
        #expect(
            text.contains(
                #"\#(frame), "count": "1", "sum": 0.003, "bucketCounts": ["0", "1", "0", "0", "0", "0", "0", "0"], "#
                    + #""explicitBounds": [0.001, 0.005, 0.025, 0.1, 0.5, 2.5, 10]"#))
        #expect(text.contains(#""gauge": {"dataPoints": "#))
    }
}

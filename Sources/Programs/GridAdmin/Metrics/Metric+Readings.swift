package import GridCache
private import GridDeterminism
private import GridRuntime

extension Metric {
    /// One series as a number.
    package struct Reading: Sendable {
        package let name: String
        package let labels: [(String, String)]
        package let isCounter: Bool
        package let value: Double
    }

    /// The counters and gauges of a member itself, without those of ports and the process.
    package static func readings(of cache: GridCache) -> [Reading] {
        let snapshot = MetricSnapshot(
            version: "", startedAt: WallTime(milliseconds: 0), members: cache.members,
            cache: cache.statistics,
            http: HTTPStatistics(), cutConnectionCount: 0, process: .current)
        return ofMember.flatMap { metric in
            metric.samples(snapshot).compactMap { sample in
                guard case .number(let text) = sample.value, let value = Double(text) else { return nil }
                return Reading(
                    name: metric.name, labels: sample.labels.map { ($0.name, $0.value) },
                    isCounter: metric.kind == .counter, value: value)
            }
        }
    }
}

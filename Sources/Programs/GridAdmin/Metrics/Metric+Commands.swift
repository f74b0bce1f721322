import GridCache
private import GridMonitoring

extension Metric {
    /// The command metrics, whose series all exist from the start so that Prometheus's `rate` sees a first error.
    static let commands = [
        Metric(
            .histogram, "gridcache_command_duration_seconds", by: "family",
            "Time from taking a Redis or memcached command to its reply, without the time for which it was blocked."
        ) { snapshot in
            CommandFamily.allCases.compactMap { family in
                snapshot.families[family].map { (family.rawValue, .histogram(Histogram($0))) }
            }
        },
        Metric(
            .counter, "gridcache_command_errors_total", "Error replies to Redis and memcached commands.",
            labels: ["family", "cause"]
        ) { snapshot in
            CommandFamily.allCases.flatMap { family -> [MetricSample] in
                guard let counts = snapshot.families[family]?.errorCounts else { return [] }
                return ErrorCause.allCases.map {
                    MetricSample(
                        labels: [("family", family.rawValue), ("cause", $0.rawValue)],
                        value: .count(counts[$0] ?? 0))
                }
            }
        },
    ]
}

extension Histogram {
    fileprivate init(_ counts: FamilyCounts) {
        var total: UInt64 = 0
        let buckets = zip(FamilyCounts.boundsInMicroseconds, counts.callCounts).map { bound, count in
            total += count
            return Bucket(bound: .microseconds(bound), count: total)
        }
        self.init(buckets: buckets, count: counts.callCounts.reduce(0, +), sum: counts.duration)
    }
}

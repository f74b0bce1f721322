private import GridCollections

extension GridCache {
    /// Reads the counters and gauges of a member for the app's metrics library, with the names and labels of `gridcached`.
    ///
    /// See <doc:Integrations>.
    public final class MetricsCollector: Sendable {
        /// One series at one moment.
        public struct Sample: Sendable {
            /// The name of the metric, such as `gridcache_entries`.
            public let label: String
            /// The names and values of its labels.
            public let dimensions: [(String, String)]
            /// Whether it is a counter, and not a gauge.
            public let isCounter: Bool
            /// The value of a gauge, or the increase of a counter since the last collection.
            public let value: Double
        }

        private let cache: GridCache
        /// The last total of each counter, by its name and the values of its labels.
        private let totals = Locked<[[String]: Double]>([:])

        /// Makes a collector for one member.
        public init(for cache: GridCache) { self.cache = cache }

        /// The current samples; call it periodically, or when the app's metrics are scraped.
        public func collect() -> [Sample] {
            totals.withLock { totals in
                let snapshot = MemberSnapshot(of: cache)
                // A series that has ended, such as that of a dropped namespace, is forgotten.
                let formerTotals = exchange(&totals, with: [:])
                return MemberMetric.all.flatMap { metric in
                    metric.samples(snapshot).compactMap { sample -> Sample? in
                        guard case .number(let text) = sample.value, let value = Double(text) else {
                            return nil
                        }
                        let (isCounter, series) = (
                            metric.kind == .counter, [metric.name] + sample.labels.map(\.value)
                        )
                        let former = formerTotals[series]
                        if isCounter { totals[series] = value }
                        return Sample(
                            label: metric.name, dimensions: sample.labels.map { ($0.name, $0.value) },
                            isCounter: isCounter, value: former.map { max(0, value - $0) } ?? value)
                    }
                }
            }
        }
    }
}

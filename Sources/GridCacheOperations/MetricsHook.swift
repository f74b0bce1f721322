public import GridCache

/// The same as `GridCache.MetricsCollector`, which does not need this product.
public final class MetricsHook: Sendable {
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

    private let collector: GridCache.MetricsCollector

    /// Makes a hook for one member.
    public init(for cache: GridCache) { collector = GridCache.MetricsCollector(for: cache) }

    /// The current samples; call it periodically, or when the app's metrics are scraped.
    public func collect() -> [Sample] {
        collector.collect().map {
            Sample(label: $0.label, dimensions: $0.dimensions, isCounter: $0.isCounter, value: $0.value)
        }
    }
}

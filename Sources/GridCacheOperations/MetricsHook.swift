private import GridAdmin
public import GridCache
private import GridCollections

/// Gives the metrics of an embedded member to the app's metrics library, with the names and labels of the sidecar.
///
///     for sample in hook.collect() {
///         if sample.isCounter {
///             FloatingPointCounter(label: sample.label, dimensions: sample.dimensions).increment(by: sample.value)
///         } else {
///             Gauge(label: sample.label, dimensions: sample.dimensions).record(sample.value)
///         }
///     }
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

    private let cache: GridCache
    private let counters = Locked<[[String]: Double]>([:])

    /// Makes a hook for one member.
    public init(for cache: GridCache) { self.cache = cache }

    /// The current samples; call it periodically, or when the app's metrics are scraped.
    public func collect() -> [Sample] {
        counters.withLock { counters in
            Metric.readings(of: cache).map { reading in
                let series = [reading.name] + reading.labels.map(\.1)
                let former = reading.isCounter ? counters.updateValue(reading.value, forKey: series) : nil
                return Sample(
                    label: reading.name, dimensions: reading.labels, isCounter: reading.isCounter,
                    value: former.map { max(0, reading.value - $0) } ?? reading.value)
            }
        }
    }
}

/// The Prometheus type of a metric.
package enum MetricKind: String {
    /// Only grows, until the process ends.
    case counter
    case gauge
    case histogram
}

/// One series at one moment.
package struct MetricSample: Sendable {
    package let labels: [(name: String, value: String)]
    package let value: MetricValue

    package init(labels: [(name: String, value: String)], value: MetricValue) {
        self.labels = labels
        self.value = value
    }
}

package enum MetricValue: Sendable {
    /// A number in its text form.
    case number(String)
    case histogram(Histogram)

    package static func count(_ count: some BinaryInteger) -> MetricValue { .number("\(count)") }
    package static func flag(_ flag: Bool) -> MetricValue { .number(flag ? "1" : "0") }
    package static func seconds(_ duration: Duration) -> MetricValue { .number(duration.secondsText) }
}

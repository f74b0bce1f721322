import GridCache

/// Writes metrics as Prometheus reads them.
///
/// Source: "Exposition formats", text-based format 0.0.4, prometheus.io.
package enum MetricsText {
    static let contentType = "text/plain; version=0.0.4; charset=utf-8"

    /// A paragraph for each metric, whether or not it has a series at the moment.
    static func text(_ metrics: [Metric] = Metric.all, of snapshot: MetricSnapshot) -> String {
        metrics.reduce(into: "") { text, metric in
            text += "# HELP \(metric.name) \(escaped(metric.help, alsoQuotes: false))\n"
            text += "# TYPE \(metric.name) \(metric.kind.rawValue)\n"
            for sample in metric.samples(snapshot) { append(sample, of: metric, to: &text) }
        }
    }

    private static func append(_ sample: MetricSample, of metric: Metric, to text: inout String) {
        switch sample.value {
        case .number(let number):
            text += line(metric.name, sample.labels, number)
        case .histogram(let histogram):
            for bucket in histogram.buckets {
                text += line(
                    "\(metric.name)_bucket", sample.labels + [("le", bucket.bound.secondsText)],
                    "\(bucket.count)")
            }
            text += line("\(metric.name)_bucket", sample.labels + [("le", "+Inf")], "\(histogram.count)")
            text += line("\(metric.name)_sum", sample.labels, histogram.sum.secondsText)
            text += line("\(metric.name)_count", sample.labels, "\(histogram.count)")
        }
    }

    private static func line(_ name: String, _ labels: [(name: String, value: String)], _ number: String)
        -> String
    {
        guard !labels.isEmpty else { return "\(name) \(number)\n" }
        let list = labels.map { "\($0.name)=\"\(escaped($0.value, alsoQuotes: true))\"" }
        return "\(name){\(list.joined(separator: ","))} \(number)\n"
    }

    private static func escaped(_ text: String, alsoQuotes: Bool) -> String {
        text.unicodeScalars.reduce(into: "") { escaped, scalar in
            switch scalar {
            case "\\": escaped += "\\\\"
            case "\n": escaped += "\\n"
            case "\"" where alsoQuotes: escaped += "\\\""
            default: escaped.unicodeScalars.append(scalar)
            }
        }
    }
}

extension Metric {
    /// The article about all metrics.
    package static var referenceText: String {
        let rows = all.map { metric in
            let labels = metric.labels.isEmpty ? "" : metric.labels.map { "`\($0)`" }.joined(separator: ", ")
            return "| `\(metric.name)` | \(metric.kind.rawValue) | \(labels) | \(metric.help) |\n"
        }
        return referenceIntroduction + rows.joined()
    }

    private static let referenceIntroduction = """
        # Metrics

        The metrics that `gridcached` exposes to Prometheus at `/metrics`.

        ## Overview

        Names and units are stable across versions. Counters start at 0 with the process. No label holds a
        cache key, so a metric has at most a few series per member. This page is generated from the table
        of metrics in the code.

        The `gridcache_zone_` metrics have series only in a cluster of several zones. `cross_zone` is `false` for
        the node's own zone, and `true` for the others.

        | Name | Type | Labels | Meaning |
        | --- | --- | --- | --- |

        """
}

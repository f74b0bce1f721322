import GridCache

extension Metric {
    /// The manual's reference page of all metrics, in Markdown.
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

        The `family` of a command is `string`, `hash`, `set`, `list`, `sorted_set`, `keyspace`, `script`, `transaction`,
        `pubsub`, `memcached` or `other`. The `cause` of an error is `timeout`, `unavailable`, `out_of_memory`, `denied`,
        `redirect` or `request`. Durations below 2 ms are sampled, once in each millisecond for each command. They
        do not include the time for which a request waits in the socket.

        | Name | Type | Labels | Meaning |
        | --- | --- | --- | --- |

        """
}

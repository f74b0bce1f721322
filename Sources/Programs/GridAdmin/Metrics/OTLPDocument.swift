import GridCache
import GridDeterminism
import GridDocument

/// Metrics as OpenTelemetry sends them over HTTP, in JSON.
///
/// They have the names and labels that Prometheus gets. Source: OpenTelemetry Protocol 1.0, `metrics.proto`; whole numbers of 64 bits
/// are texts in JSON.
struct OTLPDocument {
    /// `AGGREGATION_TEMPORALITY_CUMULATIVE`: every count is a total since the start.
    private static let cumulative = DocumentValue.number(2)

    let snapshot: MetricSnapshot
    let cluster: String
    let node: String
    let now: WallTime

    var document: DocumentValue {
        let resource = [
            ("service.name", "gridcached"), ("service.namespace", cluster), ("service.instance.id", node),
            ("service.version", snapshot.version),
        ]
        return .map([
            .init(
                "resourceMetrics",
                .list([
                    .map([
                        .init("resource", .map([.init("attributes", Self.attributes(resource))])),
                        .init(
                            "scopeMetrics",
                            .list([
                                .map([
                                    .init("scope", .map([.init("name", .text("gridcache"))])),
                                    .init("metrics", .list(Metric.all.compactMap(document))),
                                ])
                            ])),
                    ])
                ]))
        ])
    }

    /// The metric with its series; `nil` when it has none at the moment.
    private func document(of metric: Metric) -> DocumentValue? {
        let samples = metric.samples(snapshot)
        guard !samples.isEmpty else { return nil }
        var data: [DocumentValue.Field] = []
        if metric.kind != .gauge { data.append(.init("aggregationTemporality", Self.cumulative)) }
        if metric.kind == .counter { data.append(.init("isMonotonic", .boolean(true))) }
        data.append(.init("dataPoints", .list(samples.map(document))))
        let kind =
            switch metric.kind {
            case .counter: "sum"
            case .gauge: "gauge"
            case .histogram: "histogram"
            }
        return .map([
            .init("name", .text(metric.name)), .init("description", .text(metric.help)),
            .init(kind, .map(data)),
        ])
    }

    private func document(of sample: MetricSample) -> DocumentValue {
        let frame: [DocumentValue.Field] = [
            .init("attributes", Self.attributes(sample.labels)),
            .init("startTimeUnixNano", Self.nanoseconds(snapshot.startedAt)),
            .init("timeUnixNano", Self.nanoseconds(now)),
        ]
        return .map(frame + Self.fields(of: sample.value))
    }

    private static func fields(of value: MetricValue) -> [DocumentValue.Field] {
        switch value {
        case .number(let number):
            return [
                number.contains(".") ? .init("asDouble", .literal(number)) : .init("asInt", .text(number))
            ]
        case .histogram(let histogram):
            // Prometheus buckets are cumulative; an OpenTelemetry bucket counts only the samples between two bounds.
            let upTo = histogram.buckets.map(\.count) + [histogram.count]
            let counts = zip(upTo, [0] + upTo).map { $0 - min($0, $1) }
            return [
                .init("count", .text("\(histogram.count)")),
                .init("sum", .literal(histogram.sum.secondsText)),
                .init("bucketCounts", .list(counts.map { .text("\($0)") })),
                .init("explicitBounds", .list(histogram.buckets.map { .literal($0.bound.secondsText) })),
            ]
        }
    }

    private static func attributes(_ pairs: [(name: String, value: String)]) -> DocumentValue {
        .list(
            pairs.map {
                .map([
                    .init("key", .text($0.name)),
                    .init("value", .map([.init("stringValue", .text($0.value))])),
                ])
            })
    }

    private static func nanoseconds(_ time: WallTime) -> DocumentValue { .text("\(time.milliseconds)000000") }
}

package import GridDocument
import GridNode
import GridTraces

extension Plan {
    /// The plan for programs; ratios and shares are fractions of 1.
    package func document(_ source: Source) -> DocumentValue {
        Self.map([
            "format": .number(1), "answer": .text(PlanTables(plan: self, source: source).recommendation),
            "trace": Self.map([
                "name": .text(source.name), "format": .text(source.format),
                "requests": .number(traffic.requestCount),
                "reads": .number(traffic.readCount), "seconds": Self.seconds(traffic.milliseconds),
                "warm_up_seconds": Self.seconds(warmUpMilliseconds), "keys": Self.decimal(keyCount, 0),
                "working_set_bytes": Self.decimal(workingSetByteCount, 0),
                "simulated_key_share": Self.decimal(steady.scale, 6),
            ]),
            "cluster": Self.map([
                "nodes": .number(shape.nodeCount),
                "zones": .number(min(shape.zoneCount ?? 3, shape.nodeCount)),
                "copies": .number(shape.copyCount), "memory_bytes": .number(shape.memoryLimitInBytes),
                "configuration": .text(configuration.map { $0 + "\n" }.joined()),
            ]),
            "hit_ratio": ratio(steady.hitRatio.steady),
            "hit_ratio_with_warm_up": ratio(steady.hitRatio.overall),
            "target": sizing.map {
                Self.map([
                    "hit_ratio": Self.decimal($0.target), "is_reached": .boolean($0.shape != nil),
                    "best_hit_ratio": Self.decimal($0.bestHitRatio),
                ])
            } ?? .literal("null"),
            "between_zones": zoneTraffic.map(document) ?? .literal("null"),
            "curve": .list(curve.map(document)), "origin": originDocument,
            "hot_keys": .list(traffic.hotKeys.map(document)),
            "skew": Self.decimal(skew), "request_shares": .list(requestShares.map { Self.decimal($0) }),
            "assumptions": .list(assumptions(source).map(DocumentValue.text)),
        ])
    }

    private func ratio(_ hitRatio: Double) -> DocumentValue {
        known(hitRatio).map { Self.decimal($0) } ?? .literal("null")
    }

    private func document(of zones: ZoneTraffic) -> DocumentValue {
        Self.map([
            "bytes_per_second": Self.decimal(zones.bytesPerSecond, 0),
            "bytes_per_month": Self.decimal(zones.bytesPerMonth, 0),
            "write_bytes_per_second": Self.decimal(zones.writeBytesPerSecond, 0),
            "read_bytes_per_second": Self.decimal(zones.readBytesPerSecond, 0),
            "read_share": Self.decimal(zones.readShare),
        ])
    }

    private func document(of point: Point) -> DocumentValue {
        Self.map([
            "memory_bytes": .number(point.memoryLimitInBytes),
            "hit_ratio": ratio(point.outcome.hitRatio.steady),
            "hit_ratio_with_warm_up": ratio(point.outcome.hitRatio.overall),
            "is_full": .boolean(point.outcome.wasFull),
        ])
    }

    private func document(of key: HotKeyFinder.Finding) -> DocumentValue {
        let text = String(validating: key.key, as: UTF8.self) ?? key.key[...].printable(upTo: key.key.count)
        return Self.map([
            "key": .text(text), "requests": .number(key.count), "share": Self.decimal(share(of: key), 6),
        ])
    }

    private var originDocument: DocumentValue {
        let courses = origin.courses.map { course in
            DocumentValue.Field(
                course.incident?.rawValue ?? "steady",
                Self.map([
                    "peak_reads_per_second": Self.decimal(course.peak, 1),
                    "extra_reads": Self.decimal(course.extraReadCount, 0),
                    "is_complete": .boolean(course.isComplete),
                ]))
        }
        return .map(
            [
                .init("reads_per_second", Self.decimal(origin.steadyReadsPerSecond, 1)),
                .init("window_seconds", .number(origin.windowSeconds)),
            ]
                + courses)
    }

    private static func map(_ fields: KeyValuePairs<String, DocumentValue>) -> DocumentValue {
        .map(fields.map { .init($0.key, $0.value) })
    }

    private static func decimal(_ value: Double, _ places: Int = 4) -> DocumentValue {
        .literal(Figure.decimal(value, places: places))
    }

    private static func seconds(_ milliseconds: Int64) -> DocumentValue {
        decimal(Double(milliseconds) / 1_000, 3)
    }
}

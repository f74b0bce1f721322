import GridNode
import GridTraces

/// A plan in words and rows, which the screen and the page share; the first row of a table has its headings.
struct PlanTables {
    let plan: Plan
    let source: Plan.Source

    var name: String { ArraySlice(source.name.utf8).printable(upTo: 200) }

    var facts: [(label: String, text: String)] {
        let (traffic, shape) = (plan.traffic, plan.shape)
        let readShare = Figure.percentage(Double(traffic.readCount) / Double(traffic.requestCount))
        return [
            ("answer", recommendation),
            ("trace", "\(name) (\(source.format))"),
            (
                "traffic",
                "\(Figure.count(traffic.requestCount, traffic.recordedFraction < 1 ? "sampled request" : "request")) in \(Figure.time(milliseconds: traffic.milliseconds)), \(readShare) reads; "
                    + "\(traffic.fraction < 1 ? "about " : "")\(Figure.count(Int(plan.keyCount.rounded()), "key")), \(Figure.bytes(Int(plan.workingSetByteCount)))"
            ),
            (
                "cluster",
                "\(Figure.count(shape.nodeCount, "node")) of \(Figure.bytes(shape.memoryLimitInBytes))"
                    + (shape.zoneCount.map { " in \(Figure.count(min($0, shape.nodeCount), "zone"))" } ?? "")
                    + ", \(Figure.count(shape.copyCount, "copy", "copies")); "
                    + "clients ask \(shape.asksPrimaries ? "the primary" : "any node")"
            ),
            (
                "hit ratio",
                "\(text(ofHitRatio: plan.steady.hitRatio.steady)) after a warm-up of \(Figure.time(milliseconds: plan.warmUpMilliseconds)); "
                    + "\(text(ofHitRatio: plan.steady.hitRatio.overall)) including it"
            ),
        ] + (zones.map { [("zones", $0)] } ?? [])
    }

    private var zones: String? {
        guard let traffic = plan.zoneTraffic else { return nil }
        func bytes(_ count: Double) -> String { Figure.bytes(Int(count.rounded())) }
        return
            "\(bytes(traffic.bytesPerSecond))/s between zones, \(bytes(traffic.bytesPerMonth)) in 30 days: "
            + "writes \(bytes(traffic.writeBytesPerSecond))/s, reads \(bytes(traffic.readBytesPerSecond))/s; "
            + "\(Figure.percentage(traffic.readShare)) of the reads cross"
    }

    private func text(ofHitRatio ratio: Double) -> String { plan.known(ratio).map(Figure.percentage) ?? "-" }

    /// What to run, or why nothing will do.
    var recommendation: String {
        let nodes =
            "\(Figure.count(plan.shape.nodeCount, "node")) of \(Figure.bytes(plan.shape.memoryLimitInBytes))"
        guard let sizing = plan.sizing else {
            guard let ratio = plan.known(plan.steady.hitRatio.steady) else {
                return "the trace has no read to size a cluster for"
            }
            return
                "the hit ratio with \(nodes) is \(Figure.percentage(ratio)); add --hit-ratio 95%, or another target, to get a size"
        }
        let target = Figure.percentage(sizing.target)
        guard sizing.shape == nil else {
            return "run \(nodes): this is the smallest cluster that reaches \(target)"
        }
        guard sizing.bestHitRatio < sizing.target else {
            return
                "\(Figure.count(ClusterShape.nodeCounts.upperBound)) nodes of this size do not reach \(target); raise --memory"
        }
        return
            "no cluster reaches \(target): one that holds everything has \(Figure.percentage(sizing.bestHitRatio))"
    }

    var curve: [[String]] {
        [["memory per node", "hit ratio", "origin reads/s"]]
            + plan.curve.map { point in
                let ratio = point.outcome.hitRatio.steady
                return [
                    Figure.bytes(point.memoryLimitInBytes), text(ofHitRatio: ratio),
                    Figure.count(plan.origin.readsPerSecond * (1 - ratio)),
                ]
            }
    }

    var origin: [[String]] {
        let (origin, mean) = (plan.origin, plan.origin.steadyReadsPerSecond)
        return [["origin reads/s", "peak (\(origin.windowSeconds) s)", "× steady mean", "extra reads"]]
            + origin.courses.map { course in
                [
                    course.title, Figure.count(course.peak),
                    mean > 0 ? Figure.decimal(course.peak / mean, places: 1) : "-",
                    course.incident == nil ? "-" : Figure.count(course.extraReadCount.rounded()),
                ]
            }
    }

    func hotKeys(count: Int, characterCount: Int) -> [[String]] {
        [["hot key", "requests", "of \(Figure.count(plan.totalRequestCount.rounded()))"]]
            + plan.traffic.hotKeys.prefix(count).map {
                [
                    $0.key[...].printable(upTo: characterCount), Figure.count(Double($0.count)),
                    Figure.percentage(plan.share(of: $0)),
                ]
            }
    }

    var skew: String {
        "the busiest node is the primary of \(Figure.percentage(plan.requestShares.max() ?? 0)) of the requests, "
            + "\(Figure.decimal(plan.skew, places: 2)) × the mean"
    }
}

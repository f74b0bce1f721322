import GridNode

/// What a ``Planner`` predicts.
package struct Plan: Sendable {
    struct Point: Sendable {
        /// Of each node.
        let memoryLimitInBytes: Int
        let outcome: Replay.Outcome
    }

    /// Where the traffic was read from.
    package struct Source: Sendable {
        let name: String
        let format: String
        let notes: [String]

        /// `notes`: what the reader has left out or taken for granted.
        package init(name: String, format: String, notes: [String]) {
            (self.name, self.format, self.notes) = (name, format, notes)
        }
    }

    let traffic: Traffic
    let options: Planner.Options
    let warmUpMilliseconds: Int64
    let shape: ClusterShape
    let steady: Replay.Outcome
    /// `nil` without two zones.
    let zoneTraffic: ZoneTraffic?
    let curve: [Point]
    let origin: OriginLoad
    /// Which part of the requests each node is the primary of.
    let requestShares: [Double]
    let sizing: ClusterSearch.Result?

    /// `false` only if a hit ratio was asked for that no cluster reaches.
    package var reachesTarget: Bool { sizing.map { $0.shape != nil } ?? true }

    /// `nil` for a trace without reads.
    func known(_ hitRatio: Double) -> Double? { traffic.readCount > 0 ? hitRatio : nil }

    var keyCount: Double { Double(traffic.sampledKeyCount) / traffic.fraction }

    var workingSetByteCount: Double { Double(traffic.sampledByteCount) / traffic.fraction }

    /// The requests of the busiest primary, as a multiple of the mean.
    var skew: Double { (requestShares.max() ?? 0) * Double(requestShares.count) }

    /// The requests of all keys; an estimate if a recording has left some keys out.
    var totalRequestCount: Double {
        let readScale = traffic.readCount == 0 ? 1 : traffic.totalReadCount / Double(traffic.readCount)
        return Double(traffic.requestCount) * readScale
    }

    /// The share of all requests that a hot key has.
    func share(of key: HotKeyFinder.Finding) -> Double { Double(key.count) / totalRequestCount }

    /// The settings of the cluster, as lines of a `gridcached` file.
    var configuration: [String] {
        [
            "# For each of \(Figure.count(shape.nodeCount, "node")).",
            "replica_count: \(shape.settings.replicaCount)", "storage:",
            "  max_memory_mb: \(shape.memoryLimitInBytes >> 20)",
            "  max_value_mb: \(shape.settings.maximumValueByteCount >> 20)",
        ]
    }

    /// What the figures rest on that the trace does not say, the weightiest first.
    func assumptions(_ source: Source) -> [String] {
        var notes: [String] = []
        if traffic.readCount == 0 { notes.append("The trace has no read, so it has no hit ratio.") }
        if !steady.wasFull {
            notes.append(
                "The warm-up does not fill \(Figure.bytes(shape.memoryLimitInBytes)) per node: the first read of a key counts as a "
                    + "miss, and keys outside of the trace take no memory. A longer trace may give another hit ratio."
            )
        }
        if traffic.unsized.keyCount > 0 {
            let share = Double(traffic.unsized.keyCount) / Double(traffic.sampledKeyCount)
            notes.append(
                "\(Figure.percentage(share)) of the keys have no size in the trace; their values are taken as "
                    + "\(Figure.bytes(traffic.unsized.valueByteCount)) (--value-size).")
        }
        if let rate = traffic.assumedRequestsPerSecond {
            notes.append(
                "The trace has no times; it is taken as \(Figure.count(rate)) requests per second (--rate).")
        }
        if steady.scale < 1 {
            let isCoarse =
                Double(shape.memoryLimitInBytes) * steady.scale
                < Double(ModelNode.smallestFaithfulByteCount / 2)
                || keyCount * steady.scale < 5_000 && steady.scale < 0.5
            notes.append(
                "A sample of \(Figure.percentage(steady.scale)) of the keys is simulated"
                    + (isCoarse ? ", which is too small for precise figures." : ".")
                    + (traffic.recordedFraction < 1
                        ? " Hot keys and skew are those of the recorded keys." : ""))
        }
        if shape.zoneCount == nil, shape.nodeCount > 1 {
            notes.append(
                "A zone has a third of the nodes, and copies are placed without regard to zones (--zones).")
        }
        if zoneTraffic != nil {
            notes.append(
                "Between zones: clients are in all zones, and a change crosses to one owner per zone. Each crossing "
                    + "counts key, value and \(ZoneTraffic.overheadByteCount) B, before batches are compressed; "
                    + "gossip, repair and handoffs do not count.")
        }
        if steady.refusedCount > 0 {
            notes.append("Some values exceed storage.max_value_mb, and always miss.")
        }
        let unfinished = origin.courses.filter { !$0.isComplete }.map(\.title)
        if !unfinished.isEmpty {
            notes.append("The trace ends before these are over: \(unfinished.joined(separator: ", ")).")
        }
        if traffic.editCount > 0 {
            notes.append("A counter, collection or appended value is as large as its largest single change.")
        }
        if shape.settings.nearCache.capacity > 0 {
            notes.append("The near cache (near_cache_size) is not simulated.")
        }
        if !traffic.hasValues,
            traffic.largestValueByteCount >= shape.settings.compressionThresholdInBytes ?? .max
        {
            notes.append("Values are taken as incompressible.")
        }
        if options.refills {
            notes.append("The application stores a value after a miss; --no-refill turns that off.")
        }
        return notes + source.notes
    }
}

import GridIdentity
import GridNode
import GridPlacement

/// Predicts what a cluster makes of some traffic.
package struct Planner {
    /// What the operator wants to know, beside the cluster.
    package struct Options: Sendable {
        /// The share of the reads that only fills the cache.
        package var warmUp = 0.5
        /// Whether the application stores a value after a miss.
        package var refills = true
        /// For keys without a size in the trace.
        package var valueByteCount: Int?
        /// The memory limits of the curve, in bytes; empty for powers of two up to the working set.
        package var curve: [Int] = []
        /// The hit ratio for which the smallest cluster is wanted.
        package var targetHitRatio: Double?
        /// Whether that cluster has the given number of nodes, and not at most the given memory in each.
        package var keepsNodeCount = false

        package init() {}
    }

    /// Tells what is being simulated, and how many of about how many replays are done.
    package typealias Progress = (_ subject: String, _ doneCount: Int, _ count: Int) -> Void

    private static let maximumCurveCount = 9

    private let traffic: Traffic
    private let options: Options
    private let replay: Replay

    /// - Precondition: the traffic has a request.
    package init(_ traffic: consuming Traffic, options: Options) {
        var traffic = traffic
        traffic.complete(valueByteCount: options.valueByteCount, refills: options.refills)
        (self.traffic, self.options) = (traffic, options)
        replay = Replay(traffic, warmUp: options.warmUp)
    }

    /// `shape`: the cluster; with a target, the one from which the search for the smallest starts.
    package func plan(for given: ClusterShape, progress: Progress = { _, _, _ in }) -> Plan {
        let count =
            Self.maximumCurveCount + Incident.allCases.count + 1 + (options.targetHitRatio == nil ? 0 : 10)
        var doneCount = 0
        func announce(_ subject: String) {
            progress(subject, min(doneCount, count - 1), count)
            doneCount += 1
        }
        func run(_ subject: String, _ shape: ClusterShape, _ course: IncidentCourse? = nil) -> Replay.Outcome
        {
            announce(subject)
            return replay.run(shape, through: course)
        }
        let sizing = options.targetHitRatio.map { target in
            ClusterSearch(from: given, for: traffic, keepsNodeCount: options.keepsNodeCount)
                .smallest(reaching: target) { run("smallest cluster", $0).hitRatio.steady }
        }
        let shape = sizing?.shape ?? given
        announce("steady state")
        var meter = ZoneTraffic.Meter(shape)
        let steady = replay.run(shape) { meter?.add($0, missCount: $1, isSteady: $2) }
        let curve = curveLimits(for: shape).map { limit in
            let isPlanned = limit == shape.memoryLimitInBytes
            return Plan.Point(
                memoryLimitInBytes: limit,
                outcome: isPlanned ? steady : run("hit ratios", shape.resized(memoryLimitInBytes: limit)))
        }
        let shares = requestShares(of: shape)
        let incidents = Incident.allCases.map {
            ($0, run($0.title, shape, IncidentCourse($0, of: shape, shares: shares)))
        }
        let origin = OriginLoad(
            steady: steady, incidents: incidents, readCount: replay.steadyReadCount,
            milliseconds: traffic.milliseconds - replay.warmUpMilliseconds)
        return Plan(
            traffic: traffic, options: options, warmUpMilliseconds: replay.warmUpMilliseconds, shape: shape,
            steady: steady,
            zoneTraffic: meter.map { ZoneTraffic($0, of: traffic, replay, scale: steady.scale) },
            curve: curve, origin: origin, requestShares: shares, sizing: sizing)
    }

    private func curveLimits(for shape: ClusterShape) -> [Int] {
        var limits = options.curve
        if limits.isEmpty {
            let all =
                Double(traffic.sampledByteCount) / traffic.fraction * Double(shape.copyCount)
                / Double(shape.nodeCount)
            var limit = ClusterShape.memoryLimits.lowerBound
            while Double(limit) < all * 1.1, limit < ClusterShape.memoryLimits.upperBound { limit *= 2 }
            limits = (0..<Self.maximumCurveCount).map { limit >> $0 }.filter {
                $0 == limit
                    || $0 >= ClusterShape.memoryLimits.lowerBound
                        && Double($0) * traffic.fraction >= Double(ModelNode.smallestFaithfulByteCount / 2)
            }
        }
        return Set(limits + [shape.memoryLimitInBytes]).sorted()
    }

    /// Which part of the requests each node is the primary of.
    private func requestShares(of shape: ClusterShape) -> [Double] {
        var shares = [Double](repeating: 0, count: shape.nodeCount)
        for (owners, count) in zip(shape.owners(among: Array(shares.indices)), traffic.slotRequestCounts) {
            shares[Int(owners[0])] += Double(count) / Double(traffic.requestCount)
        }
        return shares
    }
}

import GridNode

/// Looks for the smallest cluster that reaches a hit ratio: the fewest nodes of the given size, then the least memory for them.
struct ClusterSearch {
    struct Result: Sendable {
        let target: Double
        /// `nil` when no cluster reaches the target.
        let shape: ClusterShape?
        /// That of a cluster that holds everything.
        let bestHitRatio: Double
    }

    /// The search ends when its bounds are this close.
    private static let precision = 1.03

    private let start: ClusterShape
    private let keepsNodeCount: Bool
    /// More than one copy of all keys takes.
    private let ampleByteCount: Double

    init(from start: ClusterShape, for traffic: Traffic, keepsNodeCount: Bool) {
        (self.start, self.keepsNodeCount) = (start, keepsNodeCount)
        ampleByteCount =
            2 * Double(traffic.sampledByteCount) / traffic.fraction
            + Double(4 * traffic.largestValueByteCount + 16 << 20)
    }

    func smallest(reaching target: Double, hitRatio: (ClusterShape) -> Double) -> Result {
        let fewest = keepsNodeCount ? start.nodeCount : start.settings.replicaCount
        func shape(_ nodeCount: Int, mebibytes: Int) -> ClusterShape {
            start.resized(nodeCount: nodeCount, memoryLimitInBytes: mebibytes << 20)
        }
        let ample = ampleByteCount * Double(min(fewest, start.settings.replicaCount))
        var most = min(Int(ample / Double(fewest)), ClusterShape.memoryLimits.upperBound) >> 20
        let best = hitRatio(shape(fewest, mebibytes: most))
        guard best >= target else { return Result(target: target, shape: nil, bestHitRatio: best) }
        var (nodeCount, least) = (fewest, ClusterShape.memoryLimits.lowerBound >> 20)
        if !keepsNodeCount, most > start.memoryLimitInBytes >> 20 {
            most = start.memoryLimitInBytes >> 20
            let enough = min(
                Int(ample / Double(start.memoryLimitInBytes)) + 1, ClusterShape.nodeCounts.upperBound)
            nodeCount = Self.first(in: fewest...max(fewest, enough)) {
                hitRatio(shape($0, mebibytes: most)) >= target
            }
            if nodeCount == ClusterShape.nodeCounts.upperBound,
                hitRatio(shape(nodeCount, mebibytes: most)) < target
            {
                return Result(target: target, shape: nil, bestHitRatio: best)
            }
            // One node less was not enough.
            if nodeCount > fewest { least = max(least, most * (nodeCount - 1) / nodeCount) }
        }
        let mebibytes = Self.first(in: min(least, most)...most) {
            hitRatio(shape(nodeCount, mebibytes: $0)) >= target
        }
        return Result(target: target, shape: shape(nodeCount, mebibytes: mebibytes), bestHitRatio: best)
    }

    /// Bisects ratios, not differences; the upper bound is taken to suffice.
    private static func first(in range: ClosedRange<Int>, where suffices: (Int) -> Bool) -> Int {
        var (low, high) = (range.lowerBound, range.upperBound)
        while Double(high) > Double(low) * precision {
            let middle = min(high - 1, max(low, Int((Double(low) * Double(high)).squareRoot())))
            if suffices(middle) { high = middle } else { low = middle + 1 }
        }
        return high
    }
}

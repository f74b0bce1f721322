import GridDeterminism
import GridTraces

/// Sends the sampled requests through a ``ModelCluster``.
struct Replay {
    struct Outcome: Sendable {
        /// After the warm-up, and over the whole trace.
        var hitRatio = (steady: 0.0, overall: 0.0)
        /// Whether a node had to evict during the warm-up.
        var wasFull = false
        var refusedCount = 0
        /// Which share of all keys was simulated.
        var scale = 1.0
        /// The reads that went to the origin in each second after the warm-up, for at most ``Replay/longestSecondCount``.
        var originReads: [Double] = []
        /// Whether the incident was over before the trace.
        var isComplete = true
    }

    static let longestSecondCount = 6 * 3_600
    /// An incident is watched for this long after its last step.
    private static let aftermath = Duration.seconds(300)
    /// Bounds on the memory and the time of one replay; a smaller sample keeps them.
    private static let (maximumHeldByteCount, maximumWrittenByteCount) = (Double(256 << 20), Double(8 << 30))
    /// Entries do not shrink to a smaller mean, at which their headers would weigh.
    private static let leastMeanByteCount = 2_048.0
    private static let maximumSweepCount: Int64 = 20_000
    private static let beginning = WallTime(milliseconds: 1_700_000_000_000)

    private let traffic: Traffic
    /// The first request after the warm-up.
    let steadyStart: Int

    /// `warmUp`: the share of the reads that only fills the cache.
    init(_ traffic: Traffic, warmUp: Double) {
        self.traffic = traffic
        let bound = warmUp * traffic.totalReadCount
        let start = traffic.requests.indices.first {
            traffic.totalReadCount(before: $0) >= bound && traffic.requests[$0].operation == .read
        }
        steadyStart = start ?? traffic.requests.lastIndex { $0.operation == .read } ?? 0
    }

    var warmUpMilliseconds: Int64 { steadyStart == 0 ? 0 : traffic.requests[steadyStart].milliseconds }

    var steadyReadCount: Double { traffic.totalReadCount - traffic.totalReadCount(before: steadyStart) }

    /// `served`: is told of each request, with how many of its repetitions went to the origin.
    func run(
        _ shape: ClusterShape, through course: IncidentCourse? = nil,
        served: (SampledRequest, _ missCount: Int, _ isSteady: Bool) -> Void = { _, _, _ in }
    ) -> Outcome {
        let miniature = miniature(of: shape)
        let cluster = ModelCluster(shape, serving: traffic, as: miniature)
        let sweepInterval = max(1_000, traffic.milliseconds * Int64(shape.nodeCount) / Self.maximumSweepCount)
        var (course, outcome) = (course, Outcome(scale: cluster.scale))
        var (missCount, warmUpMissCount) = (0, 0)
        var (sweepsAt, advancesAt, endsAt) = (Int64(0), warmUpMilliseconds, Int64.max)
        for (position, request) in traffic.requests.enumerated() {
            let (time, isSteady) = (request.milliseconds, position >= steadyStart)
            let second = Int((time - warmUpMilliseconds) / 1_000)
            if position == steadyStart {
                (warmUpMissCount, outcome.wasFull) = (missCount, cluster.hasEvicted)
            }
            guard course == nil || time < endsAt && second < Self.longestSecondCount else { break }
            while isSteady, course != nil, advancesAt <= time {
                course?.advance(cluster, to: Self.beginning + .milliseconds(advancesAt))
                if course?.isOver == true {
                    endsAt = min(endsAt, advancesAt + Self.aftermath.components.seconds * 1_000)
                }
                advancesAt += 100
            }
            guard miniature.share.contains(request.keyHash) else { continue }
            let now = WallTime(milliseconds: Self.beginning.milliseconds + UInt64(time))
            if time >= sweepsAt {
                cluster.sweep(at: now)
                sweepsAt = time + sweepInterval
            }
            let count = cluster.serve(request, at: now)
            missCount += count
            served(request, count, isSteady)
            guard isSteady, second < Self.longestSecondCount else { continue }
            while outcome.originReads.count <= second { outcome.originReads.append(0) }
            outcome.originReads[second] += Double(count) / cluster.scale
        }
        // Misses are spread over many keys and reads are not, so only the misses are taken from the sample.
        outcome.hitRatio = (
            max(0, 1 - Double(missCount - warmUpMissCount) / cluster.scale / max(1, steadyReadCount)),
            max(0, 1 - Double(missCount) / cluster.scale / max(1, traffic.totalReadCount))
        )
        (outcome.refusedCount, outcome.isComplete) = (cluster.refusedCount, course?.isOver ?? true)
        return outcome
    }

    /// Large values shrink first, because a sample of few keys is imprecise.
    private func miniature(of shape: ClusterShape) -> Miniature {
        let (copyCount, nodeByteCount) = (
            Double(shape.copyCount), Double(shape.memoryLimitInBytes) * traffic.fraction
        )
        let held = min(Double(traffic.sampledByteCount) * copyCount, nodeByteCount * Double(shape.nodeCount))
        let forTime = max(
            Self.maximumWrittenByteCount / (Double(traffic.writtenByteCount + 1) * copyCount),
            Double(4 * ModelNode.smallestFaithfulByteCount) / nodeByteCount)
        let reduction = min(1, Self.maximumHeldByteCount / (held + 1), forTime)
        let leastSizeScale =
            Self.leastMeanByteCount * Double(traffic.sampledKeyCount) / Double(traffic.sampledByteCount + 1)
        let sizeScale = min(1, max(reduction, leastSizeScale))
        return Miniature(
            share: KeyShare(traffic.share.fraction * reduction / sizeScale), sizeScale: sizeScale)
    }
}

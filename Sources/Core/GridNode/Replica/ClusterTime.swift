import GridCollections
package import GridDeterminism
import Synchronization

/// Keeps a node whose wall clock is behind close to the time of the others; all threads share it.
///
/// Such a node would refuse every timestamp of its peers. So it follows the latest clock whose timestamps the median peer
/// accepts, and advances that time by its own monotonic clock. It stays half of the permitted offset behind that clock, so nodes
/// that only follow each other fall back to their own clocks. See <doc:WritesAndReads>.
///
/// A node that follows the cluster's time does not notice a suspend shorter than the lag of its own clock.
package final class ClusterTime: Sendable {
    private struct Sample: Sendable {
        let peer: String
        /// The peer's wall clock minus this node's monotonic one, in milliseconds.
        let skew: Int64
        let heardAt: Instant
    }

    private static let maximumSampleCount = 6
    /// How many peers the node must hear before it follows any, if it has that many.
    private static let minimumSampleCount = 3
    private static let sampleLifetime = Duration.seconds(600)
    /// When the clocks are split evenly, the node follows the later half only if their lead is at most this.
    private static let maximumDisputedLead = Duration.seconds(60)

    /// Half of the permitted offset, in milliseconds.
    private let slack: Int64
    /// The most recent sample comes last.
    private let samples = Locked<[Sample]>([])
    /// The lower bound of this node's time, as an offset from its monotonic clock in milliseconds.
    private let floorSkew = Atomic<Int64>(.min)
    private let correctionInMilliseconds = Atomic<UInt64>(0)

    init(maximumOffset: Duration) { slack = Int64(maximumOffset.wholeMilliseconds / 2) }

    /// How far the wall clock was behind at the latest ``review(at:)``.
    package var correction: Duration { .milliseconds(correctionInMilliseconds.load(ordering: .relaxed)) }

    /// Whether the correction is above zero; while it is not, a caller without a monotonic reading can skip ``adjust(_:)``.
    package var isFollowed: Bool { correctionInMilliseconds.load(ordering: .relaxed) != 0 }

    /// The corrected time for the machine's clock reading `now`.
    package func adjust(_ now: Moment) -> Moment {
        let floor = floorSkew.load(ordering: .relaxed) + Self.milliseconds(of: now.instant)
        guard floor > Int64(now.wall.milliseconds) else { return now }
        return Moment(instant: now.instant, wall: WallTime(milliseconds: UInt64(floor)))
    }

    /// Updates the ``correction``, and forgets the samples if no peer has been heard for their lifetime.
    package func review(at now: Moment) {
        samples.withLock { samples in
            guard let latest = samples.last, latest.heardAt + Self.sampleLifetime <= now.instant else {
                return
            }
            samples.removeAll()
            floorSkew.store(.min, ordering: .relaxed)
        }
        correctionInMilliseconds.store(
            adjust(now).wall.milliseconds - now.wall.milliseconds, ordering: .relaxed)
    }

    /// Records the wall clock of one of `peerCount` other live members.
    ///
    /// `stamped` is the time of this node's latest timestamp. When the node stops following a clock, its time stays close to
    /// that.
    func hear(_ wall: WallTime, from peer: String, peerCount: Int, stamped: WallTime, at now: Moment) {
        let instant = Self.milliseconds(of: now.instant)
        samples.withLock { samples in
            samples.removeAll { $0.peer == peer || $0.heardAt + Self.sampleLifetime <= now.instant }
            if samples.count == Self.maximumSampleCount { samples.removeFirst() }
            samples.append(Sample(peer: peer, skew: Int64(wall.milliseconds) - instant, heardAt: now.instant))
            guard samples.count >= min(peerCount, Self.minimumSampleCount) else { return }
            // This node's clock counts as the earliest.
            let skews = samples.map(\.skew).sorted(by: >)
            let (half, most) = (skews.count / 2, (skews.count + 1) / 2)
            let limit = Int64((now.wall + Self.maximumDisputedLead).milliseconds) - instant
            let median = skews[half] <= limit ? skews[half] : most < skews.count ? skews[most] : nil
            let leader = median.flatMap { median in skews.first { $0 <= median + 2 * slack } }
            let kept = min(floorSkew.load(ordering: .relaxed), Int64(stamped.milliseconds) - instant - slack)
            floorSkew.store(max(leader.map { $0 - slack } ?? .min, kept), ordering: .relaxed)
        }
    }

    private static func milliseconds(of instant: Instant) -> Int64 { Int64(instant.nanoseconds / 1_000_000) }
}

import GridCollections
package import GridDeterminism
public import Synchronization

/// Keeps a node whose wall clock is behind close to the time of the others; all threads share it.
///
/// Such a node would refuse every timestamp of its peers as too far ahead. So it samples their wall clocks,
/// and follows the latest one that is at most the permitted offset ahead of the median. Between samples it
/// advances that time by its own monotonic clock. See <doc:WritesAndReads>.
///
/// The node stays half of the permitted offset behind the clock that it follows. Nodes that only follow each
/// other thus lose that much with each sample, until they are back at their own wall clocks.
///
/// The monotonic clock stops during a suspend, and the wall clock counts only once it has overtaken the
/// followed time. So a node whose wall clock is 10 s behind does not notice a suspend of less than 10 s.
@usableFromInline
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
    @usableFromInline let correctionInMilliseconds = Atomic<UInt64>(0)

    init(maximumOffset: Duration) { slack = Int64(maximumOffset.wholeMilliseconds / 2) }

    /// How far the wall clock was behind at the latest ``review(at:)``.
    package var correction: Duration { .milliseconds(correctionInMilliseconds.load(ordering: .relaxed)) }

    /// Whether the correction is above zero; while it is not, a caller without a monotonic reading can skip ``adjust(_:)``.
    ///
    /// Inlinable for `.ci/run requests`.
    @inlinable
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
    /// `stamped` is the time of this node's latest timestamp, which it cannot take back. So a sample never
    /// sets the node's time back to more than half of the permitted offset before `stamped`.
    func hear(_ wall: WallTime, from peer: String, peerCount: Int, stamped: WallTime, at now: Moment) {
        let instant = Self.milliseconds(of: now.instant)
        samples.withLock { samples in
            samples.removeAll { $0.peer == peer || $0.heardAt + Self.sampleLifetime <= now.instant }
            if samples.count == Self.maximumSampleCount { samples.removeFirst() }
            samples.append(Sample(peer: peer, skew: Int64(wall.milliseconds) - instant, heardAt: now.instant))
            guard samples.count >= min(peerCount, Self.minimumSampleCount) else { return }
            // The median includes this node's own clock, as if it came last in `skews`. Of two middle clocks
            // the later one counts, unless it leads this node's by more than `maximumDisputedLead`.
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

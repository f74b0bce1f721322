import GridCollections
package import GridDeterminism
import Synchronization

/// Keeps a node whose wall clock is behind close to the time of the others; all threads share it.
///
/// Such a node would refuse every stamp of its peers. So its time never falls more than half of the permitted offset behind the
/// latest clock whose stamps the median of its peers accepts; that goes on by the monotonic clock. A follower stays that far
/// behind, so nodes that only follow each other come back to their own clocks. See <doc:Versioning>.
package final class ClusterTime: Sendable {
    private struct Sample: Sendable {
        let peer: String
        /// The peer's wall clock minus this node's monotonic one, in milliseconds.
        let skew: Int64
        let heardAt: Instant
    }

    private static let maximumSampleCount = 6
    /// So many peers are heard before any is followed, if there are as many.
    private static let minimumSampleCount = 3
    private static let sampleLifetime = Duration.seconds(600)
    /// When half of the clocks say one thing and half another, the later ones are followed up to this lead.
    private static let maximumDisputedLead = Duration.seconds(60)

    /// Half of the permitted offset, in milliseconds.
    private let slack: Int64
    /// The latest last.
    private let samples = Locked<[Sample]>([])
    /// The earliest time that this node goes by, minus its monotonic clock.
    private let floorSkew = Atomic<Int64>(.min)
    private let correctionInMilliseconds = Atomic<UInt64>(0)

    init(maximumOffset: Duration) { slack = Int64(maximumOffset.wholeMilliseconds / 2) }

    /// How far the wall clock was behind at the latest ``review(at:)``.
    package var correction: Duration { .milliseconds(correctionInMilliseconds.load(ordering: .relaxed)) }

    /// Whether that is more than nothing; until then whoever has no monotonic clock at hand can do without ``adjust(_:)``.
    package var isFollowed: Bool { correctionInMilliseconds.load(ordering: .relaxed) != 0 }

    /// The time to go by, when the machine's clocks read `now`.
    package func adjust(_ now: Moment) -> Moment {
        let floor = floorSkew.load(ordering: .relaxed) + Self.milliseconds(of: now.instant)
        guard floor > Int64(now.wall.milliseconds) else { return now }
        return Moment(instant: now.instant, wall: WallTime(milliseconds: UInt64(floor)))
    }

    /// Notes how far the machine's wall clock is behind, and forgets peers that have not been heard for long.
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

    /// One of `peerCount` other live members has said what time it is.
    ///
    /// `stamped`: the time of the latest stamp here, which a time that is no longer followed does not fall far behind.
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

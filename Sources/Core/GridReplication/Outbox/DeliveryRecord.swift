import GridDeterminism
import GridVersioning

/// Up to which stamp an owner has everything that one outbox had for it.
///
/// Nothing is noted for a change. When somebody asks, the clock is read and the outbox marked; once everything in front of the
/// mark has been delivered, the stamp counts. So it comes true under steady load, too.
struct DeliveryRecord: Sendable {
    private struct Passage: Sendable {
        let stamp: HybridTimestamp
        /// Writes that were under way then may still come into the outbox.
        let writes: UInt64
        /// The ``DeliveryRecord/latestCheck`` at that time.
        let check: WallTime
        /// What they and all others are in front of; `nil` before they have ended.
        var mark: UInt64?
    }

    private(set) var delivered = HybridTimestamp.zero
    /// When the latest comparison began whose findings have been delivered.
    private(set) var compared = HybridTimestamp.zero
    private var passage: Passage?
    /// When everything that both own was last put into the outbox to be compared.
    var latestComparison = HybridTimestamp.zero
    /// When the owner last told whether its copy differs, and what differs was put into the outbox.
    var latestCheck = WallTime(milliseconds: 0)
    /// The latest such time whose repairs have been delivered, with everything else that waited then.
    private(set) var checked = WallTime(milliseconds: 0)

    /// Looks how far the owner is, at `now`: everything that was put in before `frontier` has been delivered.
    mutating func advance(
        to now: HybridTimestamp, _ writes: DirectWrites, mark: UInt64, frontier: UInt64?
    ) {
        // What was begun long ago ends now, and says little: then another one begins.
        for _ in 0..<2 {
            var current = passage ?? Passage(stamp: now, writes: writes.moment, check: latestCheck)
            if current.mark == nil, writes.haveEnded(since: current.writes) { current.mark = mark }
            passage = current
            guard let mark = current.mark,
                frontier.map({ mark <= $0 }) ?? false || PlantedDefect.blindWatermark.isPlanted
            else { return }
            (delivered, checked) = (current.stamp, current.check)
            passage = nil
            if latestComparison <= delivered { compared = latestComparison }
            if delivered == now { return }
        }
    }
}

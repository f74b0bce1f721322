import GridDeterminism
import GridVersioning

/// Up to which stamp an owner has everything that one outbox had for it.
///
/// A change records nothing here. When a caller asks, the record notes the clock and the end of the outbox. Once everything
/// before that mark has been delivered, the noted stamp counts as delivered. So the stamp advances even if the outbox is never
/// empty.
struct DeliveryRecord: Sendable {
    private struct Passage: Sendable {
        let stamp: HybridTimestamp
        /// The ``DirectWrites/moment`` at that stamp; the direct writes in progress then may still enter the outbox.
        let writes: UInt64
        /// The ``DeliveryRecord/latestCheck`` at that time.
        let check: WallTime
        /// The end of the outbox once those direct writes have ended; `nil` until then.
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

    /// Advances the record to `now`, given that everything that was put in before `frontier` has been delivered.
    mutating func advance(
        to now: HybridTimestamp, _ writes: DirectWrites, mark: UInt64, frontier: UInt64?
    ) {
        // The pending passage may be old, and so yield an outdated stamp. If it completes, a second one begins at once.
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

import GridDeterminism
import GridVersioning
import Synchronization

/// Up to which stamp nobody needs to remember deletions any more: nothing older can come from anywhere.
///
/// All shards of a store share it. It only ever advances.
final class DeletionHorizon: Sendable {
    private let packedStamp = Atomic<UInt64>(0)
    private let packedAgingLimit = Atomic<UInt64>(.max)
    private let isSuspended = Atomic(false)
    private let isAwaitingOffers = Atomic(false)
    private let gracePeriodInMilliseconds: UInt64

    init(gracePeriod: Duration) { gracePeriodInMilliseconds = gracePeriod.wholeMilliseconds }

    /// The packed stamp beyond which age alone is no reason to forget a deletion; it may go back.
    var agingLimit: UInt64 {
        get { packedAgingLimit.load(ordering: .relaxed) }
        set { packedAgingLimit.store(newValue, ordering: .relaxed) }
    }

    /// While it is suspended, nothing is forgotten.
    func suspend(_ suspends: Bool) { isSuspended.store(suspends, ordering: .relaxed) }

    /// While former owners have yet to offer what they hold, deletions are kept for five grace periods, whatever was agreed.
    ///
    /// A node that has been apart brings writes from before the agreed stamp, and older copies of their keys may still come.
    func awaitOffers(_ awaits: Bool) { isAwaitingOffers.store(awaits, ordering: .relaxed) }

    func advance(to stamp: HybridTimestamp) { packedStamp.max(stamp.packed, ordering: .relaxed) }

    /// The latest stamp, packed, whose deletion is old enough at `now` to be forgotten.
    func forgottenStamp(at now: WallTime) -> UInt64 {
        isAwaitingOffers.load(ordering: .relaxed)
            ? stamp(agreed: 0, orOlderThan: 5 * gracePeriodInMilliseconds, at: now)
            : everForgottenStamp(at: now)
    }

    /// The same, or what may have been forgotten before offers were awaited.
    func everForgottenStamp(at now: WallTime) -> UInt64 {
        stamp(agreed: packedStamp.load(ordering: .relaxed), orOlderThan: gracePeriodInMilliseconds, at: now)
    }

    private func stamp(agreed stamp: UInt64, orOlderThan milliseconds: UInt64, at now: WallTime) -> UInt64 {
        if PlantedDefect.earlyTombstoneCollection.isPlanted { return .max }
        guard !isSuspended.load(ordering: .relaxed) else { return 0 }
        guard now.milliseconds >= milliseconds else { return stamp }
        let wall = now.milliseconds - milliseconds
        return max(stamp, min(agingLimit, wall << 16 | 0xFFFF))
    }

    /// Whether a tombstone of this version cannot meet an older one any more.
    func isPastGrace(_ version: Version, at now: WallTime) -> Bool {
        version.timestamp.packed <= forgottenStamp(at: now)
    }
}

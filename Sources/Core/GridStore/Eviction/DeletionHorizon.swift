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
    private let gracePeriodInMilliseconds: UInt64

    init(gracePeriod: Duration) { gracePeriodInMilliseconds = gracePeriod.wholeMilliseconds }

    /// The packed stamp beyond which age alone is no reason to forget a deletion; it may go back.
    var agingLimit: UInt64 {
        get { packedAgingLimit.load(ordering: .relaxed) }
        set { packedAgingLimit.store(newValue, ordering: .relaxed) }
    }

    /// While it is suspended, nothing is forgotten.
    func suspend(_ suspends: Bool) { isSuspended.store(suspends, ordering: .relaxed) }

    func advance(to stamp: HybridTimestamp) { packedStamp.max(stamp.packed, ordering: .relaxed) }

    /// The latest stamp, packed, whose deletion is old enough at `now` to be forgotten.
    func forgottenStamp(at now: WallTime) -> UInt64 {
        if PlantedDefect.earlyTombstoneCollection.isPlanted { return .max }
        guard !isSuspended.load(ordering: .relaxed) else { return 0 }
        let stamp = packedStamp.load(ordering: .relaxed)
        guard now.milliseconds >= gracePeriodInMilliseconds else { return stamp }
        let wall = now.milliseconds - gracePeriodInMilliseconds
        return max(stamp, min(agingLimit, wall << 16 | 0xFFFF))
    }

    /// Whether a tombstone of this version cannot meet an older one any more.
    func isPastGrace(_ version: Version, at now: WallTime) -> Bool {
        version.timestamp.packed <= forgottenStamp(at: now)
    }
}

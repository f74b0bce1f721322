import GridVersioning
import Synchronization

/// Up to which stamp nobody needs to remember deletions any more: nothing older can come from anywhere.
///
/// All shards of a store share it. It only ever advances.
final class DeletionHorizon: Sendable {
    private let packedStamp = Atomic<UInt64>(0)
    private let packedAgingLimit = Atomic<UInt64>(.max)

    /// The packed stamp.
    var stamp: UInt64 { packedStamp.load(ordering: .relaxed) }

    /// The packed stamp beyond which age alone is no reason to forget a deletion; it may go back.
    var agingLimit: UInt64 {
        get { packedAgingLimit.load(ordering: .relaxed) }
        set { packedAgingLimit.store(newValue, ordering: .relaxed) }
    }

    func advance(to stamp: HybridTimestamp) { packedStamp.max(stamp.packed, ordering: .relaxed) }
}

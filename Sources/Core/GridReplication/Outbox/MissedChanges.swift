package import GridIdentity
package import GridVersioning

/// The slots in which an owner may have missed changes whose keys this node no longer knows, and since when.
///
/// If this node has evicted such a change, nothing is left that could replace the owner's older value. So this node *vetoes* the
/// keys that it lacks, up to its eviction stamp; see <doc:Replication>.
package struct MissedChanges: Sendable {
    package private(set) var slots = SlotSet()
    /// The stamp after which changes may have been missed; all slots share the earliest one, which can only widen a veto.
    package private(set) var since = HybridTimestamp.zero

    /// The stamp up to which values of the slot are vetoed; zero if every change that was evicted has reached the owner.
    ///
    /// `evictedStamp` is asked for only if the slot is among ``slots``.
    package func veto(in slot: KeySlot, evictedStamp: (KeySlot) -> UInt64) -> UInt64 {
        guard slots.contains(slot) else { return 0 }
        let stamp = evictedStamp(slot)
        return stamp > since.packed ? stamp : 0
    }

    mutating func insert(_ added: SlotSet, since stamp: HybridTimestamp) {
        guard !added.isEmpty else { return }
        since = slots.isEmpty ? stamp : min(since, stamp)
        slots.formUnion(added)
    }

    /// The owner may have missed any change of the slot.
    mutating func insert(_ slot: KeySlot) {
        since = .zero
        slots.insert(slot)
    }

    mutating func remove(_ removed: SlotSet) { slots = slots.subtracting(removed) }
}

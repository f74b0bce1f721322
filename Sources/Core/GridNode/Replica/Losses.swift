import GridIdentity
import GridStore
import GridVersioning
private import Synchronization

/// The one rule for whether another owner may hold a key that this node finds absent; a change that depends on the key then polls.
///
/// That is so if this node may have evicted the key since the last flush, or holds only the tombstone that was sent in place of an evicted change.
struct Losses: ~Copyable, Sendable {
    /// Expired collections leave such tombstones, too, and at most nodes none has ever come from a peer.
    private let hasMergedAny = Atomic(false)

    /// Called before an entry of a peer is merged.
    @inline(__always)
    func note(_ metadata: EntryMetadata) {
        if _slowPath(metadata.version.standsForLoss) { hasMergedAny.store(true, ordering: .releasing) }
    }

    /// `held` is the version of the key in the store.
    @inline(__always)
    func mayHide(_ key: Span<UInt8>, heldAs held: Version?, in slot: KeySlot, of store: ShardedStore) -> Bool
    {
        guard let held else { return EvictedEntries.mayInclude(key, in: slot, of: store) }
        return _slowPath(held.standsForLoss) && hasMergedAny.load(ordering: .acquiring)
    }

    func mayHideAny(in slots: [KeySlot], of store: ShardedStore) -> Bool {
        hasMergedAny.load(ordering: .acquiring) || slots.contains(where: store.hasEvicted)
    }
}

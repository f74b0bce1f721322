import GridIdentity
import GridStore
import GridVersioning
private import Synchronization

/// Decides whether another owner may hold a key that this node finds absent.
///
/// That is so if this node may have evicted the key since the last flush, or holds only the tombstone that was sent in place of
/// an evicted change. A change that depends on the key then runs a replica query first.
struct Losses: ~Copyable, Sendable {
    /// Whether a peer has sent such a tombstone; expired collections leave the same kind, which alone needs no query.
    private let hasMergedAny = Atomic(false)

    /// Called before an entry of a peer is merged.
    @inline(__always)
    func note(_ metadata: EntryMetadata) {
        if _slowPath(metadata.version.standsForLoss) { hasMergedAny.store(true, ordering: .releasing) }
    }

    /// Whether another owner may hold the key; `held` is its version in this node's store.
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

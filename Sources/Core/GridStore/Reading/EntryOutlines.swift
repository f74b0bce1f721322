package import GridDeterminism
import GridIdentity

/// Looks up the outlines of a store's entries; that counts neither as a hit nor as a use.
package struct EntryOutlines {
    private let store: ShardedStore
    private let now: WallTime

    package init(of store: ShardedStore, at now: WallTime) { (self.store, self.now) = (store, now) }

    /// `nil` unless the key has a live entry.
    package func outline(ofKey key: Span<UInt8>) -> EntryOutline? {
        let fingerprint = store.fingerprint(of: key)
        return store.shard(of: fingerprint.slot).withLock { _ in
            store.heldEntry(key, fingerprint).flatMap { $0.isLive(at: now) ? $0.outline : nil }
        }
    }
}

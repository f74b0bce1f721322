package import GridDeterminism
import GridIdentity
package import GridVersioning

/// Looks at the header of an entry without using it: no hit is counted, and eviction is not delayed.
package struct EntryInspection {
    private let store: ShardedStore

    package init(of store: ShardedStore) { self.store = store }

    /// Whether the key has a live entry that ``EntryMetadata/isClaimed``.
    package func holdsClaim(_ key: Span<UInt8>, _ fingerprint: KeyFingerprint, at now: WallTime) -> Bool {
        store.shard(of: fingerprint.slot).withLock { _ in
            guard let entry = store.heldEntry(key, fingerprint) else { return false }
            return entry.marks.contains(.claimed) && entry.isLive(at: now)
        }
    }

    /// When the key was last written or deleted; `nil` if the store holds neither an entry nor a tombstone.
    package func latestChange(of key: Span<UInt8>, _ fingerprint: KeyFingerprint) -> HybridTimestamp? {
        store.shard(of: fingerprint.slot).withLock { _ in
            store.heldEntry(key, fingerprint)?.version.timestamp
        }
    }
}

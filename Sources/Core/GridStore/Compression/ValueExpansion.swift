package import GridDeterminism

/// Stores long values uncompressed once parts of them are read, so that such a read costs only its bytes.
package struct ValueExpansion {
    private let store: ShardedStore

    package init(in store: ShardedStore) { self.store = store }

    /// Expands the value of `key` if it is long and compressed.
    ///
    /// This does not count as a read. Making room may evict any entry of the shard.
    package func expand(
        _ key: Span<UInt8>, _ fingerprint: KeyFingerprint, at now: WallTime, within holding: HeldShard? = nil
    ) {
        // With pinned entries, there may be nothing to evict for the uncompressed value.
        guard !store.shared.pins.pinsAny else { return }
        let hasTried = store.shard(of: fingerprint.slot).withLock(unless: holding) {
            $0.expand(key, fingerprint, at: now)
        }
        if hasTried, holding == nil { store.trim(afterWriting: key, at: now) }
    }
}

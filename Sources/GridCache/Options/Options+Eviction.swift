internal import GridStore

extension GridCache {
    /// Which entries a member may evict when its memory is full; see <doc:MemoryAndEviction>.
    @nonexhaustive
    public enum EvictionPolicy: Hashable, Sendable {
        /// Any entry, as with Redis's `allkeys-*` policies.
        case anyEntry
        /// Only entries with a time to live, as with `volatile-*`.
        ///
        /// When the others fill the memory, writes that add to it fail with ``GridCacheError/outOfMemory``.
        case expiringEntries
        /// None, as with `noeviction`.
        ///
        /// When the memory is full, writes that add to it fail with ``GridCacheError/outOfMemory``.
        case noEviction
    }
}

extension GridCache.Options {
    /// Which entries may be evicted; by default any.
    ///
    /// Give all members the same policy.
    public var evictionPolicy: GridCache.EvictionPolicy {
        get {
            switch namedEvictionPolicy.scope {
            case .allKeys: .anyEntry
            case .expiringKeys: .expiringEntries
            case .noKeys: .noEviction
            }
        }
        set {
            switch newValue {
            case .anyEntry: namedEvictionPolicy = .standard
            case .expiringEntries: namedEvictionPolicy = .volatileLRU
            case .noEviction: namedEvictionPolicy = .noEviction
            }
        }
    }
}

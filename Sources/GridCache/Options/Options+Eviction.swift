internal import GridNode
internal import GridStore

extension GridCache {
    /// Which entries a member may evict when its memory is full; see <doc:Sizing>.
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
            switch member.evictionPolicy.scope {
            case .allKeys: .anyEntry
            case .expiringKeys: .expiringEntries
            case .noKeys: .noEviction
            }
        }
        set {
            switch newValue {
            case .anyEntry: member.evictionPolicy = .standard
            case .expiringEntries: member.evictionPolicy = .volatileLRU
            case .noEviction: member.evictionPolicy = .noEviction
            }
        }
    }
}

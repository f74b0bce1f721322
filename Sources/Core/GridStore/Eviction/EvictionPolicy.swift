/// Which entries a full store may evict, under the names that Redis has for it.
///
/// A name selects only the ``scope``; the order within it is always that of ``Evictor``.
package enum EvictionPolicy: String, Hashable, Sendable, CaseIterable {
    /// No policy was configured; the same as `allkeys-lru`.
    case standard = "default"
    case allKeysLRU = "allkeys-lru"
    case allKeysLFU = "allkeys-lfu"
    case allKeysRandom = "allkeys-random"
    case volatileLRU = "volatile-lru"
    case volatileLFU = "volatile-lfu"
    case volatileRandom = "volatile-random"
    case volatileTTL = "volatile-ttl"
    case noEviction = "noeviction"

    package var scope: EvictionScope {
        switch self {
        case .standard, .allKeysLRU, .allKeysLFU, .allKeysRandom: .allKeys
        case .volatileLRU, .volatileLFU, .volatileRandom, .volatileTTL: .expiringKeys
        case .noEviction: .noKeys
        }
    }
}

/// The values that may be evicted; all others are *pinned*.
package enum EvictionScope: UInt8, Hashable, Sendable {
    case allKeys
    case expiringKeys
    case noKeys

    @inline(__always)
    func pins(_ entry: Entry) -> Bool {
        self != .allKeys && !entry.isTombstone && (self == .noKeys || !entry.expires)
    }
}

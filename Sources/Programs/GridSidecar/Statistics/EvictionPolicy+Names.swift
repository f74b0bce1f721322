import GridStore

/// The names under which clients see the eviction policy.
extension EvictionPolicy {
    /// The name in `CONFIG GET`.
    var settingName: String { (self == .standard ? .allKeysLRU : self).rawValue }

    /// The name in `INFO`, where Symfony's tag-aware cache demands `noeviction` or a name that begins with `volatile-`.
    ///
    /// Symfony needs its tag sets to outlast the keys that they list, and under the default policy they do. But that policy also
    /// evicts persistent keys, unlike any `volatile-` policy of Redis, so it has a name of its own.
    var reportedName: String { self == .standard ? "volatile-and-persistent" : rawValue }

    /// The scope and the algorithm, whatever name has selected them.
    var effectiveName: String {
        switch scope {
        case .allKeys: "allkeys-s3fifo"
        case .expiringKeys: "volatile-s3fifo"
        case .noKeys: "noeviction"
        }
    }
}

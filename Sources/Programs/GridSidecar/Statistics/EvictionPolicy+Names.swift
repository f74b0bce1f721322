import GridStore

/// What clients are told of the policy.
extension EvictionPolicy {
    /// In `CONFIG GET`.
    var settingName: String { (self == .standard ? .allKeysLRU : self).rawValue }

    /// In `INFO`, where Symfony's tag-aware cache demands `noeviction` or a name that begins with `volatile-`.
    ///
    /// It wants its tag sets to outlast the keys that they list, and by default they do. No such policy of Redis evicts
    /// persistent keys, too, so the default has a name of its own.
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

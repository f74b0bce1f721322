import GridStore

/// The names under which clients see the eviction policy.
extension EvictionPolicy {
    /// The name in `CONFIG GET` and `INFO`.
    var settingName: String { (self == .standard ? .allKeysLRU : self).rawValue }

    /// The scope and the algorithm, whatever name has selected them.
    var effectiveName: String {
        switch scope {
        case .allKeys: "allkeys-s3fifo"
        case .expiringKeys: "volatile-s3fifo"
        case .noKeys: "noeviction"
        }
    }
}

private import GridDocument
private import GridMembership
private import GridStore

extension SidecarConfiguration {
    /// Resolves conflicts between the values of a GridKV file and defaults that GridKV does not have.
    ///
    /// A conflict between two explicit values stays an error. Returns a warning for each value that is changed.
    mutating func fitGridKVValues() -> [ConfigurationProblem] {
        [fitFailureTimeout(), fitSuspectTimeout(), fitGossipInterval(), fitShardCountToValues()].compactMap(
            \.self)
    }

    /// Lowers `failure_timeout` to the probe interval: in GridKV it spans several probes, but here it limits a single one.
    private mutating func fitFailureTimeout() -> ConfigurationProblem? {
        let interval = membership.parameters.probeInterval
        guard isInFile("failure_timeout", withDefault: "probe_interval"),
            membership.parameters.failureTimeout > interval
        else { return nil }
        membership.parameters.failureTimeout = interval
        return warning(
            "failure_timeout",
            "lowered to probe_interval (\(ScalarSpelling.duration(interval))), because it limits one probe here; "
                + "suspect_timeout sets how long a member may be silent")
    }

    private mutating func fitSuspectTimeout() -> ConfigurationProblem? {
        let interval = membership.parameters.probeInterval
        guard isInFile("suspect_timeout", withDefault: "probe_interval"),
            membership.parameters.suspicionTimeout < interval
        else { return nil }
        membership.parameters.suspicionTimeout = interval
        return warning(
            "suspect_timeout",
            "raised to probe_interval (\(ScalarSpelling.duration(interval))), so that a suspected member can answer; "
                + "membership.profile: fast detects failures sooner")
    }

    private mutating func fitGossipInterval() -> ConfigurationProblem? {
        let timeout = membership.parameters.suspicionTimeout
        guard isInFile("gossip_interval", withDefault: "suspect_timeout"),
            membership.parameters.gossipInterval > timeout
        else { return nil }
        membership.parameters.gossipInterval = timeout
        return warning(
            "gossip_interval",
            "lowered to suspect_timeout (\(ScalarSpelling.duration(timeout))), so that a suspected member can refute in time"
        )
    }

    /// Lowers the shard count until the largest value fits: GridKV's shards are only locks, but here each holds a share of the memory.
    private mutating func fitShardCountToValues() -> ConfigurationProblem? {
        let (limit, largest) = (storage.memoryLimitInBytes, storage.maximumValueByteCount)
        // A simulated scenario may have lowered the value size without an origin.
        guard isInFile("storage.shard_count", withDefault: "storage.max_value_mb"),
            largest == Storage().maximumValueByteCount,
            !StoreConfiguration.holds(
                valueByteCount: largest, memoryLimitInBytes: limit, shardCount: storage.shardCount)
        else { return nil }
        storage.shardCount = StoreConfiguration.shardCount(
            memoryLimitInBytes: limit, maximumValueByteCount: largest)
        return warning(
            "storage.shard_count",
            "lowered to \(storage.shardCount), so that a value of storage.max_value_mb "
                + "(\(storage.maximumValueInMebibytes)) fits in a shard")
    }

    private func isInFile(_ path: String, withDefault other: String) -> Bool {
        origin(of: path).position != nil && origin(of: other) == .standard
    }

    private func warning(_ path: String, _ message: String) -> ConfigurationProblem {
        ConfigurationProblem(origin(of: path), path: path, message)
    }
}

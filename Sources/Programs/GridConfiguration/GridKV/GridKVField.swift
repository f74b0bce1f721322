import GridDocument

/// A field of GridKV's configuration that is not a setting here.
///
/// Source: GridKV 0.4, `config.go`.
struct GridKVField: Sendable {
    /// What becomes of the field.
    enum Fate: Sendable {
        /// It has no effect, for this reason.
        case ignored(String)
        /// It is another name for this setting.
        case renamed(String)
        /// `true` sets `insecure`.
        case disablesAuthentication
    }

    let path: String
    let fate: Fate

    private static let connections = "peers keep a fixed set of multiplexed connections, not a pool"
    private static let timestamps = "every log line has an RFC 3339 timestamp in UTC"

    static let all = [
        GridKVField(path: "replication_timeout", fate: .renamed("write_timeout")),
        GridKVField(
            path: "startup_grace_period",
            fate: .ignored(
                "a node is ready once it has joined; membership.bootstrap_timeout limits its wait for seeds")),
        GridKVField(path: "disable_auth", fate: .disablesAuthentication),
        GridKVField(path: "network.max_idle", fate: .ignored(connections)),
        GridKVField(path: "network.max_conns", fate: .ignored(connections)),
        GridKVField(
            path: "network.read_timeout",
            fate: .ignored("timeouts apply to requests, not sockets; see read_timeout at the top level")),
        GridKVField(
            path: "network.write_timeout",
            fate: .ignored("timeouts apply to requests, not sockets; see write_timeout at the top level")),
        GridKVField(path: "log.time_format", fate: .ignored(timestamps)),
        GridKVField(path: "log.no_time", fate: .ignored(timestamps)),
        GridKVField(path: "log.no_caller", fate: .ignored("log lines never include a source location")),
    ]

    /// The settings that GridKV has under their present or their former name.
    static let sharedPaths = [
        "local_node_id", "local_address", "seed_addrs", "ttl", "near_cache_ttl", "near_cache_size",
        "virtual_nodes", "replica_count", "read_repair_rate_limit_per_sec", "failure_timeout",
        "suspect_timeout",
        "gossip_interval", "read_timeout", "batch_threshold", "batch_window", "network.type",
        "network.bind_addr",
        "network.timeout", "storage.max_memory_mb", "storage.shard_count", "log.level", "log.format",
    ]

    /// The fields that GridKV requires.
    static let requiredPaths = ["local_node_id", "local_address"]

    /// Values that only GridKV has, each with the closest one here.
    static let substitutes = [
        (path: "log.format", word: "compact", substitute: "text"),
        (path: "log.level", word: "fatal", substitute: "error"),
    ]
}

/// A ``GridKVField`` that a file sets.
struct GridKVAssignment {
    let field: GridKVField
    var input: DocumentNode
    let origin: SettingOrigin
}

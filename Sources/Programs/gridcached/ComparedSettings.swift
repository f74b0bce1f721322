import GridConfiguration
import GridDriver
import GridNode
import GridReplication
import GridStore

/// The settings that are allowed to differ between members but should not, because clients would get different answers from them.
struct ComparedSettings: Sendable {
    private static let paths = [
        "ttl", "write_concern", "read_level", "read_from_primary", "read_timeout", "write_timeout",
        "maximum_clock_offset", "membership.profile", "probe_interval", "failure_timeout", "suspect_timeout",
        "storage.tombstone_grace", "snapshot.url", "snapshot.interval", "snapshot.max_age", "resp.cluster",
        "resp.sentinel_names", "resp.database_ttls", "resp.key_events",
    ]

    private let fixed: [MemberHealth.Setting]
    private let node: NodeDriver

    init(_ configuration: SidecarConfiguration, of node: NodeDriver) {
        fixed = Self.paths.map {
            MemberHealth.Setting(name: $0, value: Setting.text(of: $0, in: configuration))
        }
        self.node = node
    }

    /// The startup values, plus the current eviction policy, which can change while the node runs.
    var current: [MemberHealth.Setting] {
        fixed + [
            MemberHealth.Setting(
                name: "storage.eviction_policy", value: node.replica.store.evictionPolicy.rawValue)
        ]
    }
}

import GridConfiguration
import Testing

@Suite("GridKV files")
struct GridKVTests {
    private static let identity = "local_node_id: kv-1\nlocal_address: 127.0.0.1:9000\n"

    /// Every field of GridKV 0.4.
    private static let complete = """
        {
          "local_node_id": "kv-1", "local_address": "127.0.0.1:9000", "seed_addrs": ["127.0.0.1:9001"],
          "ttl": "1h0m0s", "hot_read_cache_ttl": "50ms", "hot_cache_size": 4000, "virtual_nodes": 64,
          "replica_count": 2, "read_repair_rate_limit_per_sec": 20, "failure_timeout": "4s",
          "suspect_timeout": "2s", "gossip_interval": "300ms", "replication_timeout": "3s", "read_timeout": "4s",
          "startup_grace_period": "2s", "disable_auth": true, "batch_threshold": 10, "batch_window": "10ms",
          "network": {
            "type": "TCP", "bind_addr": ":9000", "max_idle": 8, "max_conns": 64, "timeout": "10s",
            "read_timeout": "6s", "write_timeout": "7s"
          },
          "storage": {"max_memory_mb": 512, "shard_count": 128},
          "log": {"level": "fatal", "format": "compact", "time_format": "15:04", "no_caller": true, "no_time": true}
        }
        """

    @Test("Every field is mapped, or gets one warning")
    func everyField() throws {
        let configuration = try ConfigurationSources(file: Self.complete).configuration()

        #expect(
            configuration.explicitSettings.map { $0.split(separator: " (")[0] } == [
                "local_node_id = kv-1", "local_address = 127.0.0.1:9000", "seed_addrs = 127.0.0.1:9001",
                "insecure = true", "gossip_interval = 300ms", "failure_timeout = 1s", "suspect_timeout = 2s",
                "replica_count = 2", "virtual_nodes = 64", "batch_threshold = 10", "batch_window = 10ms",
                "read_repair_rate_limit_per_sec = 20", "near_cache_size = 4000", "near_cache_ttl = 50ms",
                "ttl = 1h",
                "read_timeout = 4s", "write_timeout = 3s", "network.type = tcp",
                "network.bind_addr = 0.0.0.0:9000",
                "network.timeout = 10s", "storage.max_memory_mb = 512", "storage.shard_count = 16",
                "log.level = error",
                "log.format = text",
            ])
        #expect(
            configuration.warnings.map(\.path) == [
                "failure_timeout", "startup_grace_period", "disable_auth", "network.max_idle",
                "network.max_conns",
                "network.read_timeout", "network.write_timeout", "storage.shard_count", "log.level",
                "log.format",
                "log.time_format", "log.no_caller", "log.no_time",
            ])
    }

    @Test(
        "A warning has the field's place and the reason",
        arguments: [
            (
                "log: {no_caller: true}",
                "3:18: log.no_caller: GridKV field with no effect: log lines never include a source location"
            ),
            (
                "replication_timeout: 3s\nwrite_timeout: 2s",
                "3:22: replication_timeout: GridKV field with no effect: write_timeout is set"
            ),
            (
                "suspect_timeout: 500ms",
                "3:18: suspect_timeout: raised to probe_interval (1s), so that a suspected member can answer; "
                    + "membership.profile: fast detects failures sooner"
            ),
            (
                "gossip_interval: 2s",
                "3:18: gossip_interval: lowered to suspect_timeout (1s500ms), so that a suspected member can refute in time"
            ),
        ])
    func warning(text: String, expected: String) throws {
        let configuration = try ConfigurationSources(file: Self.identity + text).configuration()

        #expect(configuration.warnings.map(\.description) == ["node.yaml:\(expected)"])
    }

    @Test("Go's zero values select the default, unless they are valid here")
    func zeros() throws {
        let text = """
            {"local_node_id": "kv-1", "local_address": "127.0.0.1:9000", "seed_addrs": null, "ttl": "",
             "replica_count": 0, "gossip_interval": "0s", "replication_timeout": "", "read_repair_rate_limit_per_sec": 0,
             "network": {"type": "", "bind_addr": ""}, "storage": {"shard_count": 0}, "log": {"level": ""}}
            """

        let configuration = try ConfigurationSources(file: text).configuration()

        #expect(
            configuration.explicitSettings.map { $0.split(separator: " (")[0] } == [
                "local_node_id = kv-1", "local_address = 127.0.0.1:9000",
                "read_repair_rate_limit_per_sec = 0",
            ])
    }

    @Test(
        "Only disable_auth: true lets unauthenticated peers in, and insecure overrides it",
        arguments: [
            ("disable_auth: true", true), ("disable_auth: false", false), ("", false),
            ("disable_auth: true\ninsecure: false", false), ("disable_auth: maybe", false),
        ])
    func authentication(text: String, loads: Bool) {
        let sources = ConfigurationSources(file: "local_node_id: kv-1\nlocal_address: 10.0.0.1:9000\n" + text)

        #expect(sources.problems.isEmpty == loads)
    }

    @Test("Values that fit the other settings are kept")
    func kept() throws {
        var sources = ConfigurationSources(
            file: Self.identity + "failure_timeout: 4s\nsuspect_timeout: 8s\nstorage: {shard_count: 128}")
        sources.flags += ["--probe-interval=5s", "--storage-max-value-mb=1"]

        let configuration = try sources.configuration()

        #expect(Setting.text(of: "failure_timeout", in: configuration) == "4s")
        #expect(configuration.storage.shardCount == 128)
        #expect(configuration.warnings == [])
    }

    @Test(
        "A conflict between two explicit values stays an error",
        arguments: [
            "failure_timeout: 4s\nprobe_interval: 1s", "storage: {shard_count: 128, max_value_mb: 16}",
        ])
    func conflict(text: String) {
        #expect(ConfigurationSources(file: Self.identity + text).problems.count == 1)
    }
}

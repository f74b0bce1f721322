import GridConfiguration
import Testing

@Suite("Table of settings")
struct TableTests {
    /// A value of each setting that is not its default and goes together with the other ones.
    static let values: KeyValuePairs = [
        "local_node_id": "n", "local_address": "127.0.0.1:7001", "cluster_name": "c",
        "seed_addrs": "127.0.0.1:7002,[::1]:7003", "min_initial_members": "2", "zone": "z", "weight": "2",
        "insecure": "true",
        "io_threads": "4", "leave_timeout": "1m", "max_leave_time": "2m", "gossip_interval": "100ms",
        "probe_interval": "2s",
        "failure_timeout": "900ms",
        "suspect_timeout": "5s", "replica_count": "5", "virtual_nodes": "128", "batch_threshold": "32",
        "batch_window": "2ms", "maximum_clock_offset": "1s",
        "handoff_mb_per_sec": "8", "read_repair_rate_limit_per_sec": "50", "near_cache_size": "500",
        "near_cache_max_mb": "7", "near_cache_ttl": "2s", "ttl": "1h30m", "write_concern": "quorum",
        "read_level": "all", "read_from_primary": "true", "read_timeout": "400ms", "write_timeout": "2s",
        "membership.profile": "wan", "membership.min_probe_timeout": "50ms",
        "membership.indirect_probes": "2", "membership.unconfirmed_factor": "4",
        "membership.refusal_timeout": "300ms", "membership.gossip_fanout": "5",
        "membership.transmission_multiplier": "2", "membership.max_rumors": "100",
        "membership.max_message_bytes": "1200", "membership.comparison_interval": "2s",
        "membership.join_retry_interval": "3s", "membership.bootstrap_timeout": "4s",
        "membership.reconnect_interval": "7s", "membership.max_reconnect_interval": "8s",
        "membership.dead_member_retention": "3h", "membership.hold_down": "40s",
        "membership.max_hold_down": "50s", "membership.max_members": "200", "network.type": "quic",
        "network.bind_addr": "127.0.0.1:7004", "network.timeout": "3s",
        "network.initial_round_trip": "30ms", "network.max_connections_per_address": "99",
        "network.secret_file": "s",
        "network.tls.ca_file": "ca.pem", "network.tls.certificate_file": "n.pem",
        "network.tls.key_file": "n.key", "storage.max_memory_mb": "2048",
        "storage.shard_count": "32", "storage.max_value_mb": "8", "storage.eviction_policy": "noeviction",
        "storage.compression": "false",
        "storage.compression_dictionary": "true",
        "storage.compression_threshold_bytes": "1024", "storage.tombstone_grace": "2h",
        "snapshot.url": "s3://b/p", "snapshot.interval": "2m", "snapshot.max_age": "1h", "snapshot.keep": "3",
        "snapshot.max_held": "5",
        "snapshot.mb_per_sec": "9", "snapshot.shutdown_timeout": "20s", "snapshot.source_url": "file:///s",
        "snapshot.source_id": "01a2b33de78a0002", "snapshot.endpoint": "http://localhost:9000",
        "snapshot.region": "r", "snapshot.path_style": "false", "snapshot.credentials_file": "a",
        "snapshot.ca_file": "c",
        "log.level": "debug", "log.format": "json", "resp.bind_addr": "127.0.0.1:7007",
        "resp.unix_socket": "s", "resp.unix_socket_mode": "600",
        "resp.memcached_addr": "127.0.0.1:7006", "resp.memcached_database": "2",
        "resp.sentinel_addr": "127.0.0.1:7016",
        "resp.sentinel_names": "a,b", "resp.sentinel_data_addr": "127.0.0.1:7018",
        "resp.replica_addr": "127.0.0.1:7017", "resp.max_clients": "99",
        "resp.max_backlog_mb": "7",
        "resp.users_file": "u", "resp.database_ttls": "1:10m,2:0",
        "resp.database_limits": "0:100MiB,2:1GiB",
        "resp.key_events": "Ex",
        "resp.cluster": "true",
        "resp.cluster_redirect": "true", "resp.announce_addr": "cache.example:7000",
        "resp.tls.certificate_file": "v", "resp.tls.key_file": "w",
        "resp.tls.ca_file": "x",
        "http.bind_addr": "127.0.0.1:7005", "http.token_file": "t",
        "http.host_names": "a.example,.b.example", "http.drain_delay": "5s",
        "http.h3.bind_addr": "127.0.0.1:7006", "http.h3.certificate_file": "c", "http.h3.key_file": "k",
        "otlp.endpoint": "http://localhost:4318", "otlp.interval": "10s", "otlp.headers_file": "h",
    ]

    /// Every value as `name = value`, in the order of the table.
    private var expected: [String] { Self.values.map { "\($0.key) = \($0.value)" } }

    private func texts(_ configuration: SidecarConfiguration) -> [String] {
        Setting.all.map { "\($0.path) = \($0.text(of: configuration))" }
    }

    @Test("Each flag sets its own setting")
    func flags() throws {
        var sources = ConfigurationSources()
        for (setting, value) in zip(Setting.all, Self.values) {
            sources.flags += [setting.flag, value.value]
        }

        #expect(try texts(sources.configuration()) == expected)
    }

    @Test("Each variable sets its own setting")
    func variables() throws {
        var sources = ConfigurationSources()
        sources.environment = zip(Setting.all, Self.values).map { ($0.environmentVariable, $1.value) }

        #expect(try texts(sources.configuration()) == expected)
    }

    @Test("Each key of a file sets its own setting")
    func keys() throws {
        var text = ""
        var openMaps: ArraySlice<Substring> = []
        for (path, value) in Self.values {
            let parts = path.split(separator: ".")
            for depth in parts.indices.dropLast() where !openMaps.starts(with: parts[...depth]) {
                text += "\(String(repeating: "  ", count: depth))\(parts[depth]):\n"
            }
            openMaps = parts.dropLast()
            let indentation = String(repeating: "  ", count: parts.count - 1)
            let elements = value.split(separator: ",").map { "\"\($0)\"" }
            let written = elements.count > 1 ? "[\(elements.joined(separator: ", "))]" : value
            text += "\(indentation)\(parts[parts.count - 1]): \(written)\n"
        }

        #expect(try texts(ConfigurationSources(file: text).configuration()) == expected)
    }

    @Test("Names follow from the path", arguments: ["resp.bind_addr"])
    func names(path: String) throws {
        let setting = try #require(Setting.all.first { $0.path == path })

        #expect(setting.flag == "--resp-bind-addr")
        #expect(setting.environmentVariable == "GRIDCACHE_RESP_BIND_ADDR")
    }

    @Test("No two settings share a flag or a variable, and no variable looks like one of Kubernetes")
    func unambiguousNames() {
        let flags = Setting.all.map(\.flag) + ["--config", "--help", "--version"]
        let variables = Setting.all.map(\.environmentVariable) + ["GRIDCACHE_CONFIG"]

        #expect(Set(flags).count == flags.count)
        #expect(Set(variables).count == variables.count)
        #expect(!variables.contains { $0.hasSuffix("_PORT") || $0.contains("_SERVICE_") })
    }

    @Test("Every setting is documented by one sentence", arguments: Setting.all.map(\.path))
    func documentation(path: String) throws {
        let text = try #require(Setting.all.first { $0.path == path }).documentation

        #expect(text.hasSuffix("."))
        #expect(text.first?.isUppercase == true)
        #expect(!text.dropLast().contains(". "))
    }
}

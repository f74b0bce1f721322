import GridConfiguration
import GridIdentity
import GridNode
import Testing

@Suite("Defaults")
struct DefaultTests {
    @Test("Without any settings the result is a single node that only this machine reaches")
    func nothing() throws {
        let configuration = try ConfigurationSources().configuration()

        #expect(configuration.node.name == "host-7946")
        #expect(configuration.node.address == NodeAddress("127.0.0.1:7946"))
        #expect(configuration.node.seedAddresses.isEmpty)
        #expect(configuration.network.bindAddress == NodeAddress("127.0.0.1:7946"))
        #expect(configuration.resp.bindAddress == NodeAddress("127.0.0.1:6379"))
        #expect(configuration.http.bindAddress == NodeAddress("127.0.0.1:7980"))
        #expect(configuration.member.defaultTimeToLive == nil)
        #expect(configuration.warnings.isEmpty)
        #expect(configuration.explicitSettings.isEmpty)
        #expect(configuration.origins.allSatisfy { $0 == .standard })
    }

    @Test("The defaults are the documented ones")
    func documented() {
        let defaults = SidecarConfiguration()

        let lines = Setting.all.map { "\($0.path) \($0.derivedDefault ?? $0.text(of: defaults))" }

        #expect(
            lines == [
                "local_node_id <host name>-<port>", "local_address 127.0.0.1:7946", "cluster_name gridcache",
                "seed_addrs ", "min_initial_members 1", "zone ", "weight 1", "insecure false", "io_threads 0",
                "leave_timeout auto", "max_leave_time 1h",
                "gossip_interval 200ms", "probe_interval 1s", "failure_timeout 1s", "suspect_timeout 1s500ms",
                "replica_count 3", "virtual_nodes 256", "batch_threshold 64", "batch_window 1ms",
                "maximum_clock_offset 500ms", "handoff_mb_per_sec 64",
                "read_repair_rate_limit_per_sec 1000",
                "near_cache_size 0", "near_cache_max_mb 0", "near_cache_ttl 1s",
                "ttl 0", "write_concern one", "read_level one",
                "read_from_primary <true, or false with a near cache, resp.replica_addr or the write concern local>",
                "read_timeout <500ms, or 1s with the wan profile>",
                "write_timeout <1s, or 2s with the wan profile>",
                "membership.profile lan", "membership.min_probe_timeout 100ms",
                "membership.indirect_probes 3", "membership.unconfirmed_factor 3",
                "membership.refusal_timeout 200ms", "membership.gossip_fanout 3",
                "membership.transmission_multiplier 3", "membership.max_rumors 512",
                "membership.max_message_bytes 1400", "membership.comparison_interval 1s",
                "membership.join_retry_interval 1s", "membership.bootstrap_timeout 3s",
                "membership.reconnect_interval 2s", "membership.max_reconnect_interval 10s",
                "membership.dead_member_retention 1d", "membership.hold_down 30s",
                "membership.max_hold_down 10m", "membership.max_members 4096",
                "network.type tcp", "network.bind_addr <local_address>", "network.timeout 2s",
                "network.initial_round_trip 20ms", "network.max_connections_per_address 1024",
                "network.secret_file ", "network.tls.ca_file ",
                "network.tls.certificate_file ",
                "network.tls.key_file ",
                "storage.max_memory_mb <1024, or at most half of the cgroup's memory limit if that is less>",
                "storage.shard_count <64, or fewer if the largest value would not fit in a shard>",
                "storage.max_value_mb 16", "storage.eviction_policy default",
                "storage.compression true", "storage.compression_dictionary false",
                "storage.compression_threshold_bytes 512",
                "storage.tombstone_grace 1d",
                "snapshot.url ", "snapshot.interval 5m", "snapshot.max_age 15m", "snapshot.keep 2",
                "snapshot.max_held 4",
                "snapshot.mb_per_sec 64", "snapshot.shutdown_timeout 1m", "snapshot.source_url ",
                "snapshot.source_id ", "snapshot.endpoint ", "snapshot.region ", "snapshot.path_style auto",
                "snapshot.credentials_file ", "snapshot.ca_file ",
                "log.level info", "log.format text", "resp.bind_addr 127.0.0.1:6379",
                "resp.unix_socket ", "resp.unix_socket_mode 660",
                "resp.memcached_addr off", "resp.memcached_database 0", "resp.sentinel_addr off",
                "resp.sentinel_names mymaster",
                "resp.sentinel_data_addr off", "resp.replica_addr off", "resp.max_clients 10000",
                "resp.max_backlog_mb 256",
                "resp.users_file ",
                "resp.database_ttls ", "resp.database_limits ", "resp.key_events ", "resp.cluster false",
                "resp.cluster_redirect false", "resp.announce_addr off",
                "resp.tls.certificate_file ", "resp.tls.key_file ", "resp.tls.ca_file ",
                "http.bind_addr 127.0.0.1:7980", "http.token_file ", "http.host_names ",
                "http.drain_delay 2s",
                "http.h3.bind_addr off", "http.h3.certificate_file ", "http.h3.key_file ",
                "otlp.endpoint ", "otlp.interval 1m", "otlp.headers_file ",
            ])
    }

    @Test(
        "The node's name is made of the host's name and the port",
        arguments: [("web-3", "web-3-8000"), ("", "node-8000"), ("a\u{7}", "node-8000")])
    func name(hostName: String, expected: String) throws {
        var sources = ConfigurationSources("--local-address", "127.0.0.1:8000")
        sources.hostName = hostName

        #expect(try sources.configuration().node.name == expected)
    }

    @Test("The node listens where peers reach it, unless it is told otherwise")
    func bindAddress() throws {
        let same = ConfigurationSources("--local-address", "127.0.0.1:8000")
        let other = ConfigurationSources(
            "--local-address=10.0.0.1:8000", "--network-bind-addr=0.0.0.0:8001", "--insecure")

        #expect(try same.configuration().network.bindAddress == NodeAddress("127.0.0.1:8000"))
        #expect(try other.configuration().network.bindAddress == NodeAddress("0.0.0.0:8001"))
        #expect(try other.configuration().node.address == NodeAddress("10.0.0.1:8000"))
    }

    @Test(
        "The default memory limit is at most half of a small container, and holds the largest value",
        arguments: [
            (512, [], 256, false), (8_192, [], 1_024, false), (1, [], 22, true),
            (256, [], 58, false), (384, [], 160, false), (256, ["--storage-max-value-mb=1"], 128, false),
            (128, [], 32, false),
            (512, ["--storage-max-value-mb=256"], 342, false),
            (512, ["--storage-shard-count=32"], 686, true),
            (512, ["--storage-max-memory-mb=384"], 384, false),
            (512, ["--storage-max-memory-mb=385"], 385, true),
        ] as [(Int, [String], Int, Bool)])
    func container(mebibytes: Int, flags: [String], expected: Int, isDoubtful: Bool) throws {
        var sources = ConfigurationSources()
        sources.flags = flags
        sources.containerByteCount = mebibytes << 20

        let configuration = try sources.configuration()

        #expect(configuration.storage.memoryLimitInMebibytes == expected)
        #expect(configuration.warnings.count == (isDoubtful ? 1 : 0))
    }
}

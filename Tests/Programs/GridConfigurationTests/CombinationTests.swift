import GridConfiguration
import GridIdentity
import Testing

@Suite("Combinations of settings")
struct CombinationTests {
    /// HTTP/3 at the port at which members listen, which is no conflict as long as they use TCP.
    private static let http3 = [
        "--http-h3-bind-addr", "127.0.0.1:7946", "--http-h3-certificate-file", "c", "--http-h3-key-file", "k",
    ]

    @Test(
        "Values that do not go together are named with their origins",
        arguments: [
            (
                ["--probe-interval", "5s"],
                "--probe-interval: suspect_timeout (1s500ms, default) is shorter than probe_interval (5s), which leaves a suspected member no time to answer"
            ),
            (
                ["--failure-timeout", "2s"],
                "--failure-timeout: failure_timeout (2s) is longer than probe_interval (1s, default), but a probe must end before the next one begins"
            ),
            (
                ["--failure-timeout", "80ms"],
                "--failure-timeout: failure_timeout (80ms) is shorter than membership.min_probe_timeout (100ms, default); raise the first or lower the second"
            ),
            (
                ["--gossip-interval", "5s"],
                "--gossip-interval: gossip_interval (5s) is longer than suspect_timeout (1s500ms, default), so a suspected member could not refute in time"
            ),
            (
                ["--membership-hold-down", "1h"],
                "--membership-hold-down: membership.hold_down (1h) is longer than membership.max_hold_down (10m, default), its upper limit"
            ),
            (
                ["--membership-reconnect-interval", "11s"],
                "--membership-reconnect-interval: membership.reconnect_interval (11s) is longer than membership.max_reconnect_interval (10s, default), its upper limit"
            ),
            (
                ["--batch-window", "1s"],
                "--batch-window: batch_window (1s) is not shorter than write_timeout (1s, default), so writes would fail before they are sent"
            ),
            (
                ["--resp-bind-addr", "127.0.0.1:7946"],
                "--resp-bind-addr: resp.bind_addr (127.0.0.1:7946) and local_address (127.0.0.1:7946, default) must have different ports"
            ),
            (
                ["--http-bind-addr", "127.0.0.1:6379"],
                "--http-bind-addr: http.bind_addr (127.0.0.1:6379) and resp.bind_addr (127.0.0.1:6379, default) must have different ports"
            ),
            (
                ["--http-h3-bind-addr", "127.0.0.1:7980"],
                "--http-h3-bind-addr: http.h3.bind_addr (127.0.0.1:7980) is always encrypted: set http.h3.certificate_file and http.h3.key_file as well"
            ),
            (
                Self.http3 + ["--http-bind-addr", "off"],
                "--http-h3-bind-addr: http.h3.bind_addr (127.0.0.1:7946) has no effect while http.bind_addr is off"
            ),
            (
                Self.http3 + ["--network-type", "quic", "--network-secret-file", "s"],
                "--http-h3-bind-addr: http.h3.bind_addr (127.0.0.1:7946) and local_address (127.0.0.1:7946, default) must have different ports"
            ),
            (
                ["--resp-tls-ca-file", "a", "--resp-tls-key-file", "b"],
                "--resp-tls-key-file: resp.tls.key_file (b) requires resp.tls.certificate_file"
            ),
            (
                ["--resp-memcached-addr", "127.0.0.1:11211", "--resp-bind-addr", "off"],
                "--resp-memcached-addr: resp.memcached_addr (127.0.0.1:11211) has no effect while resp.bind_addr is off"
            ),
            (
                ["--local-address", "127.0.0.1:0"],
                "--local-address: local_address (127.0.0.1:0) uses port 0, so local_node_id must be set"
            ),
            (
                ["--network-bind-addr", "127.0.0.1:0"],
                "--network-bind-addr: local_address (127.0.0.1:7946, default) and network.bind_addr (127.0.0.1:0) must both use port 0, or neither"
            ),
            (
                ["--network-type", "quic"],
                "--network-type: network.type (quic) is always encrypted: set network.secret_file or network.tls as well"
            ),
            (
                ["--seed-addrs", "0.0.0.0:7946"],
                "--seed-addrs: 0.0.0.0:7946 in seed_addrs is a wildcard; use the seed's own address"
            ),
            (
                ["--local-address", "0.0.0.0:7946", "--insecure"],
                "--local-address: local_address (0.0.0.0:7946) is a wildcard, which peers cannot connect to; use this host's address, and put the wildcard in network.bind_addr"
            ),
            (
                ["--storage-max-memory-mb", "524289", "--storage-shard-count", "64"],
                "--storage-max-memory-mb: storage.max_memory_mb (524289) is more than storage.shard_count (64, --storage-shard-count) shards can hold, 8192 each; raise storage.shard_count to 128"
            ),
            (
                ["--storage-max-memory-mb", "1048576", "--storage-shard-count", "1"],
                "--storage-max-memory-mb: storage.max_memory_mb (1048576) is more than storage.shard_count (1, --storage-shard-count) shards can hold, 8192 each; raise storage.shard_count to 128"
            ),
            (
                ["--storage-shard-count", "64"],
                "--storage-shard-count: storage.max_value_mb (16, default) does not fit into one of storage.shard_count (64) shards of storage.max_memory_mb (1024, default); set storage.shard_count to 32, or leave it out"
            ),
            (
                ["--storage-max-memory-mb", "8"],
                "--storage-max-memory-mb: storage.max_value_mb (16, default) does not fit into one of storage.shard_count (1, default) shards of storage.max_memory_mb (8); raise storage.max_memory_mb to 22, or lower storage.max_value_mb to 5"
            ),
            (
                ["--storage-max-memory-mb", "1"],
                "--storage-max-memory-mb: storage.max_value_mb (16, default) does not fit into one of storage.shard_count (1, default) shards of storage.max_memory_mb (1); raise storage.max_memory_mb to 22"
            ),
        ])
    func rejected(flags: [String], expected: String) {
        var sources = ConfigurationSources()
        sources.flags = flags

        #expect(sources.problems == [expected])
    }

    @Test("Listening beyond this machine must be asked for, and the message says why")
    func exposure() throws {
        let text =
            "local_address: 10.0.0.1:7946\nresp:\n  bind_addr: \"[::]:6379\"\n"
            + "http:\n  bind_addr: 10.0.0.1:7980\n"
            + "  h3: {bind_addr: \"[::]:7980\", certificate_file: c, key_file: k}\n"
        let danger = "anyone who can connect could read and modify the cache"
        let peers =
            "is not a loopback address, and peers are not authenticated: \(danger); set network.secret_file or "
            + "network.tls, or listen on 127.0.0.1, or set insecure to true if the network is trusted"
        let clients =
            "is not a loopback address, and clients are not authenticated: \(danger); set resp.users_file, or listen on "
            + "127.0.0.1, or set insecure to true if the network is trusted"
        let operators =
            "is not a loopback address, and no token is required: \(danger); set http.token_file, or listen on "
            + "127.0.0.1, or set insecure to true if the network is trusted"

        #expect(
            ConfigurationSources(file: text).problems == [
                "node.yaml:1:16: local_address (10.0.0.1:7946) \(peers)",
                "node.yaml:3:14: resp.bind_addr ([::]:6379) \(clients)",
                "node.yaml:5:14: http.bind_addr (10.0.0.1:7980) \(operators)",
                "node.yaml:6:19: http.h3.bind_addr ([::]:7980) \(operators)",
            ])
        #expect(throws: Never.self) {
            try ConfigurationSources(file: text + "insecure: true").configuration()
        }
    }

    @Test("HTTP/3 may have the port number of HTTP, or of members that use TCP")
    func sharedPortNumbers() throws {
        for port in ["7980", "7946"] {
            var sources = ConfigurationSources()
            sources.flags = Self.http3
            sources.flags[1] = "127.0.0.1:\(port)"

            #expect(try sources.configuration().http.http3Address?.port.description == port)
        }
    }

    @Test(
        "Peers that have to prove themselves may come from other machines",
        arguments: [
            ["--network-secret-file", "s"],
            [
                "--network-tls-ca-file", "a", "--network-tls-certificate-file", "b", "--network-tls-key-file",
                "c",
            ],
        ])
    func provenPeers(flags: [String]) throws {
        var sources = ConfigurationSources()
        sources.flags = ["--local-address", "10.0.0.1:7946"] + flags

        #expect(try sources.configuration().network.authenticatesPeers)
    }

    @Test("A certificate needs its key and authorities, and makes a secret superfluous")
    func certificateFiles() throws {
        var sources = ConfigurationSources()
        sources.flags = ["--network-tls-key-file", "c"]
        #expect(
            sources.problems == [
                "--network-tls-key-file: network.tls.key_file (c) requires network.tls.ca_file and network.tls.certificate_file"
            ])

        sources.flags += ["--network-tls-ca-file", "a", "--network-tls-certificate-file", "b"]
        sources.flags += ["--network-secret-file", "s"]
        #expect(
            try sources.configuration().warnings.map(\.description) == [
                "--network-secret-file: network.secret_file (s) is ignored, because peers authenticate with certificates"
            ])
    }

    @Test(
        "Loopback addresses need no permission",
        arguments: ["localhost:1", "LocalHost:1", "127.0.0.1:1", "127.255.0.9:1", "[::1]:1"])
    func loopback(address: String) throws {
        #expect(throws: Never.self) {
            try ConfigurationSources("--local-address", address).configuration()
        }
    }

    @Test(
        "Other addresses do, however much they look like loopback",
        arguments: [
            "127.0.0.1.example.org:1", "127.0.0:1", "localhost.:1", "127.0.0.256:1", "[::2]:1", "1.127.0.0:1",
        ])
    func notLoopback(address: String) {
        #expect(ConfigurationSources("--local-address", address).problems.count == 1)
    }

    @Test("A node that leaves its port open and has a name is fine")
    func openPorts() throws {
        let configuration = try ConfigurationSources(
            "--local-address=127.0.0.1:0", "--local-node-id=a", "--resp-bind-addr=127.0.0.1:0"
        ).configuration()

        #expect(configuration.network.bindAddress.port == 0)
        #expect(configuration.node.name == "a")
    }

    @Test(
        "There are as many shards as hold the largest value, up to 64",
        arguments: [
            ("1024", "16", 32), ("256", "16", 8), ("2048", "16", 64), ("1024", "1", 64), ("24", "16", 1),
            ("65536", "512", 64), ("524289", "16", 128),
        ])
    func shardCount(memory: String, value: String, expected: Int) throws {
        let configuration = try ConfigurationSources(
            "--storage-max-memory-mb=\(memory)", "--storage-max-value-mb=\(value)"
        ).configuration()

        #expect(configuration.storage.shardCount == expected)
        #expect(configuration.warnings.isEmpty)
    }

    @Test("A near cache with reads from the primary is a warning")
    func idleNearCache() throws {
        let configuration = try ConfigurationSources("--near-cache-size", "10", "--read-from-primary", "true")
            .configuration()

        #expect(
            configuration.warnings.map(\.description) == [
                "--near-cache-size: near_cache_size (10) has no effect with read_from_primary (true, --read-from-primary)"
            ])
    }

    @Test("A seed on another machine and a loopback address are a warning")
    func unreachableNode() throws {
        let configuration = try ConfigurationSources("--seed-addrs", "127.0.0.1:1,10.0.0.2:7946")
            .configuration()

        #expect(
            configuration.warnings.map(\.description) == [
                "--seed-addrs: 10.0.0.2:7946 in seed_addrs may be another host, from which local_address "
                    + "(127.0.0.1:7946, default) cannot be reached"
            ])
    }
}

import GridConfiguration
import Testing

@Suite("Mistakes")
struct MistakeTests {
    @Test(
        "A mistake in a file is named with its place",
        arguments: [
            ("replica_count: 9", "1:16: replica_count: expected an integer from 1 to 8, found '9'"),
            ("replica_count: three", "1:16: replica_count: expected an integer from 1 to 8, found 'three'"),
            ("replica_cuont: 3", "1:1: replica_cuont: unknown setting; did you mean replica_count?"),
            ("ReplicaCount: 3", "1:1: ReplicaCount: unknown setting; did you mean replica_count?"),
            (
                "prefetch_size: 3",
                "1:1: prefetch_size: unknown setting; see gridcached --help"
            ),
            (
                "max_memory_mb: 64",
                "1:1: max_memory_mb: this setting belongs in the map storage, as max_memory_mb"
            ),
            ("resp:\n  zone: a", "2:3: resp.zone: this setting belongs at the top level, as zone"),
            (
                "storage:\n  shard_cout: 4",
                "2:3: storage.shard_cout: unknown setting; did you mean shard_count?"
            ),
            (
                "storage:\n  shard_count: 48",
                "2:16: storage.shard_count: expected a power of two from 1 to 16384, found '48'; "
                    + "the nearest are 32 and 64"
            ),
            (
                "storage: 1024",
                "1:10: storage: expected a map of settings such as max_memory_mb, shard_count, max_value_mb, "
                    + "found '1024'"
            ),
            (
                "gossip_interval: 200",
                "1:18: gossip_interval: expected a duration from 10ms to 1m, found '200'; "
                    + "add a unit: ns, us, ms, s, m, h or d"
            ),
            (
                "probe_interval: 1ms",
                "1:17: probe_interval: expected a duration from 20ms to 1m, found '1ms'"
            ),
            (
                "write_concern: most",
                "1:16: write_concern: expected one of 'local', 'one', 'quorum' or 'all', found 'most'"
            ),
            ("insecure: maybe", "1:11: insecure: expected true or false, found 'maybe'"),
            (
                "network: {type: udp}",
                "1:17: network.type: expected one of 'tcp' or 'quic', found 'udp'"
            ),
            (
                "local_address: localhost",
                "1:16: local_address: expected an address such as '10.0.0.1:7946' or '[::1]:7946', "
                    + "found 'localhost'; add a port"
            ),
            (
                "resp: {database_ttls: [\"16:5m\"]}",
                "1:24: resp.database_ttls: expected a number from 1 to 15 and a duration, such as '1:10m', or 0 for "
                    + "none, found '16:5m'"
            ),
            (
                "seed_addrs:\n- a:1\n- b",
                "3:3: seed_addrs: expected an address such as '10.0.0.1:7946' or '[::1]:7946', found 'b'; add a port"
            ),
            (
                "local_node_id: \"\"",
                "1:16: local_node_id: expected a name of 1 to 255 bytes without control characters, "
                    + "found an empty string"
            ),
            (
                "weight:",
                "1:8: weight: expected an integer from 0 to 100, found nothing; add a value or remove the key"
            ),
            ("weight: [1, 2]", "1:9: weight: expected an integer from 0 to 100, found a list"),
            (
                "storage: {shard_count: 4}\nstorage.shard_count: 8",
                "2:1: storage.shard_count: duplicate setting, first set on line 1"
            ),
            (
                "storage: {max_value_mb: 512KB}",
                "1:25: storage.max_value_mb: expected a size from 1 to 512 MiB, found '512KB'; it must be a whole number of MiB"
            ),
            ("zone: a\nzone: b", "2:1: duplicate key 'zone', first set on line 1"),
        ])
    func inFile(text: String, expected: String) {
        #expect(ConfigurationSources(file: text).problems == ["node.yaml:\(expected)"])
    }

    @Test(
        "A mistake in the flags is named with the flag",
        arguments: [
            (
                ["--replica-cout", "3"],
                "--replica-cout: unknown flag; did you mean --replica-count?"
            ),
            (["--replica_count=3"], "--replica_count: unknown flag; did you mean --replica-count?"),
            (["--verbose"], "--verbose: unknown flag; see gridcached --help"),
            (
                ["--ttl", "5"],
                "--ttl: expected 0 or a duration from 1ms to 3650d, found '5'; add a unit: ns, us, ms, s, m, h or d"
            ),
            (["--ttl"], "--ttl: missing value; write --ttl VALUE or --ttl=VALUE"),
            (["--zone", "--insecure"], "--zone: missing value; write --zone VALUE or --zone=VALUE"),
            (["--zone", "a", "--zone=b"], "--zone: the flag is given twice"),
            (["--insecure", "2"], "--insecure: expected true or false, found '2'"),
            (["--insecure=maybe"], "--insecure: expected true or false, found 'maybe'"),
            (
                ["start"],
                "'start' is not a flag or the value of one; see gridcached --help"
            ),
            (
                ["-h"],
                "'-h' is not a flag or the value of one; see gridcached --help"
            ),
            (
                ["--seed-addrs", "a:1,b:0"],
                "--seed-addrs: expected an address such as '10.0.0.1:7946' or '[::1]:7946', found 'b:0'; the port is 1 to 65535"
            ),
            (
                ["--otlp-endpoint", "https://user:planted@collector"],
                "--otlp-endpoint: expected a URL that begins with http:// or https://, found a URL with credentials; "
                    + "put 'Authorization: Basic ...' in otlp.headers_file"
            ),
            (
                ["--otlp-endpoint", "http://collector?key=planted"],
                "--otlp-endpoint: expected a URL that begins with http:// or https://, found a URL with a query or fragment; "
                    + "put secrets in otlp.headers_file"
            ),
            (
                ["--otlp-endpoint", "http://collector:4318/v1/metrics"],
                "--otlp-endpoint: expected a URL that begins with http:// or https://, found a URL that ends in /v1/metrics; "
                    + "remove that path, which is appended automatically"
            ),
            (["--config", "none.yaml"], "--config: the file 'none.yaml' does not exist"),
        ])
    func inFlags(flags: [String], expected: String) {
        var sources = ConfigurationSources()
        sources.flags = flags

        #expect(sources.problems == [expected])
    }

    @Test(
        "A mistake in the environment is named with the variable",
        arguments: [
            (
                "GRIDCACHE_WEIGHT", "",
                "GRIDCACHE_WEIGHT: expected an integer from 0 to 100, found an empty string"
            ),
            (
                "GRIDCACHE_LOG_LEVEL", "trace",
                "GRIDCACHE_LOG_LEVEL: expected one of 'debug', 'info', 'warn' or 'error', found 'trace'"
            ),
            (
                "GRIDCACHE_REPLICACOUNT", "2",
                "GRIDCACHE_REPLICACOUNT: unknown variable; did you mean GRIDCACHE_REPLICA_COUNT?"
            ),
            (
                "GRIDCACHE_MAX_MEMORY_MB", "64",
                "GRIDCACHE_MAX_MEMORY_MB: unknown variable; did you mean GRIDCACHE_STORAGE_MAX_MEMORY_MB?"
            ),
            (
                "GRIDCACHE_SEED_ADDRESSES", "a:1",
                "GRIDCACHE_SEED_ADDRESSES: unknown variable; did you mean GRIDCACHE_SEED_ADDRS?"
            ),
            ("GRIDCACHE_zone", "a", "GRIDCACHE_zone: unknown variable; did you mean GRIDCACHE_ZONE?"),
            ("GRIDCACHE_CONFIG", "none.yaml", "GRIDCACHE_CONFIG: the file 'none.yaml' does not exist"),
        ])
    func inEnvironment(name: String, value: String, expected: String) {
        #expect(ConfigurationSources(environment: (name, value)).problems == [expected])
    }

    @Test(
        "All mistakes are reported at once: those of the file by position, then variables by name, then flags"
    )
    func together() {
        var sources = ConfigurationSources(file: "weight: -1\nzoen: a\nttl: x\n")
        sources.environment = [("GRIDCACHE_ZOEN", "a"), ("GRIDCACHE_TTL", "y")]
        sources.flags += ["--weight", "101", "--zoen", "a"]

        #expect(
            sources.problems.map { String($0.prefix { $0 != " " }) } == [
                "node.yaml:1:9:", "node.yaml:2:1:", "node.yaml:3:6:", "GRIDCACHE_ZOEN:", "GRIDCACHE_TTL:",
                "--zoen:", "--weight:",
            ])
    }

    @Test("A file that is no YAML is reported where it breaks")
    func syntax() {
        #expect(
            ConfigurationSources(file: "zone: [a").problems == [
                "node.yaml:2:1: zone: expected ',' or ']' in the list that starts on line 1"
            ])
        #expect(
            ConfigurationSources(file: "- zone").problems == [
                "node.yaml:1:1: expected a map of settings such as local_node_id, local_address, cluster_name, "
                    + "found a list"
            ])
    }

    @Test("A message shows hostile text on one line and shortened")
    func hostileText() {
        let problems = ConfigurationSources("--weight=\n\u{1B}[2J" + String(repeating: "x", count: 5_000))
            .problems

        #expect(problems.count == 1)
        #expect(problems[0].count < 150)
        #expect(!problems[0].contains("\n"))
        #expect(!problems[0].contains("\u{1B}"))
    }
}

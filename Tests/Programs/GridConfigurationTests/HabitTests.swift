import GridConfiguration
import Testing

@Suite("Habits from other programs")
struct HabitTests {
    private let identity = "local_node_id: a\nlocal_address: 127.0.0.1:9000\n"

    @Test("A zero that selects the default is never silent")
    func zero() throws {
        let configuration = try ConfigurationSources(file: identity + "storage: {max_memory_mb: 0}\nttl: ''")
            .configuration()

        #expect(
            configuration.warnings.map(\.description) == [
                "node.yaml:3:26: storage.max_memory_mb: 0 is not valid here; using the default, as GridKV does"
            ])
    }

    @Test("A duration that Go wrote counts nanoseconds, and a small number still needs a unit")
    func nanoseconds() throws {
        let configuration = try ConfigurationSources(file: identity + "replication_timeout: 2000000000")
            .configuration()

        #expect(Setting.text(of: "write_timeout", in: configuration) == "2s")
        #expect(configuration.warnings.map(\.path) == ["write_timeout"])
        #expect(
            ConfigurationSources(file: identity + "read_timeout: 2000").problems.first?.contains("add a unit")
                == true)
    }

    @Test(
        "A duration that may count milliseconds or nanoseconds is refused with both, unless the file is GridKV's"
    )
    func ambiguousDuration() throws {
        #expect(
            ConfigurationSources(file: identity + "ttl: 3600000").problems == [
                "node.yaml:3:6: ttl: 3600000 is ambiguous; write 1h if it counts milliseconds, or 3ms600us if it counts "
                    + "nanoseconds, as in GridKV"
            ])
        for file in ["ttl: 60000000000\nnetwork: {max_idle: 1}", "read_timeout: 2000000000"] {
            #expect(ConfigurationSources(file: identity + file).problems == [])
        }
    }

    @Test(
        "The flags, settings and files of Redis get a pointer to their equivalents, and no password is repeated"
    )
    func redis() throws {
        #expect(
            try ConfigurationSources(environment: ("GRIDCACHE_PORT", "planted")).configuration().warnings.map(
                \.description) == [
                    "GRIDCACHE_PORT: ignored: a setting of Redis; use resp.bind_addr, such as 0.0.0.0:6379"
                ])
        #expect(
            ConfigurationSources("--port", "7000").problems == [
                "--port: this is a flag of Redis; use --resp-bind-addr, such as 0.0.0.0:6379"
            ])
        #expect(
            ConfigurationSources(file: "maxmemory: 1gb").problems == [
                "node.yaml:1:1: maxmemory: this is a setting of Redis; use storage.max_memory_mb"
            ])
        let problems = ConfigurationSources(
            file: "# Redis\nbind ::1\nhz 10\nrequirepass planted\nsave 1 1\nsave 2 2\n"
        ).problems
        #expect(problems.count == 4 && problems[0].contains("looks like a redis.conf"))
        #expect(problems[2].hasPrefix("node.yaml:4:1: requirepass: use resp.users_file"))
        #expect(!problems.joined().contains("planted"))
    }

    @Test(
        "A file without settings, and an IPv4 listener of a node with an IPv6 address, get a warning",
        arguments: [
            ("\n", "the file is empty"),
            (
                "local_address: '[2001:db8::1]:7946'\ninsecure: true\nresp.bind_addr: ':6379'",
                "write [::]:6379"
            ),
        ])
    func doubts(file: String, words: String) throws {
        #expect(
            try ConfigurationSources(file: file).configuration().warnings.map { $0.message.contains(words) }
                == [true])
    }

    @Test(
        "A setting under another name is refused with its own",
        arguments: [("log_level", "log.level"), ("seeds", "seed_addrs"), ("replicas", "replica_count")])
    func paraphrase(name: String, meant: String) {
        #expect(
            ConfigurationSources(file: "\(name): 1").problems == [
                "node.yaml:1:1: \(name): unknown setting; did you mean \(meant)?"
            ])
    }

    @Test("A node does not start without the seeds that a variable was meant to give it")
    func seeds() {
        let problems = ConfigurationSources(environment: ("GRIDCACHE_SEEDS", "a:1")).problems

        #expect(problems.map { $0.hasSuffix("did you mean GRIDCACHE_SEED_ADDRS?") } == [true])
    }

    @Test("A list item that a template leaves empty is left out")
    func empty() throws {
        let configuration = try ConfigurationSources(file: "seed_addrs:\n- ${SEED:-}\n- 127.0.0.1:1")
            .configuration()

        #expect(Setting.text(of: "seed_addrs", in: configuration) == "127.0.0.1:1")
    }

    @Test("Bytes in place of MiB, and a file without its flag, get the remedy")
    func remedies() {
        #expect(
            ConfigurationSources(file: "storage.max_memory_mb: 536870912").problems.first?.hasSuffix(
                "did you mean 512?") == true)
        #expect(
            ConfigurationSources("node.yaml").problems.first?.hasSuffix("put --config before a file") == true)
    }
}

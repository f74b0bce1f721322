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

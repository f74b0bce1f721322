import GridConfiguration
import GridNode
import Testing

@Suite("Spellings of values")
struct SpellingTests {
    @Test(
        "A value means the same in a file, a flag and a variable",
        arguments: [
            ("storage.compression", "False", "false"), ("read_from_primary", "YES", "true"),
            ("log.level", "Warn", "warn"), ("log.level", "WARNING", "warn"), ("log.format", "JSON", "json"),
            ("replica_count", "2.0", "2"), ("near_cache_size", "1e4", "10000"),
            ("storage.max_memory_mb", "2GB", "2048"), ("storage.max_memory_mb", "512Mi", "512"),
            ("storage.max_value_mb", "4 MB", "4"), ("resp.max_backlog_mb", "1g", "1024"),
            ("handoff_mb_per_sec", "128MB/s", "128"), ("membership.max_message_bytes", "2KiB", "2048"),
            ("storage.compression_threshold_bytes", "1KB", "1000"), ("storage.shard_count", "16.0", "16"),
            ("resp.database_limits", "1:100Mi", "1:100MiB"), ("ttl", "10 minutes", "10m"),
            ("seed_addrs", "", ""), ("seed_addrs", "127.0.0.1:1, 127.0.0.1:2", "127.0.0.1:1,127.0.0.1:2"),
            ("zone", "", ""), ("zone", "NULL", "NULL"), ("zone", "North", "North"),
            ("resp.bind_addr", "OFF", "off"), ("http.bind_addr", "false", "off"),
            ("network.bind_addr", ":7946", "0.0.0.0:7946"),
        ])
    func everywhere(path: String, written: String, expected: String) throws {
        let setting = try #require(Setting.all.first { $0.path == path })
        let nested = path.split(separator: ".").joined(separator: ":\n  ")

        for var sources in [
            ConfigurationSources(file: "\(nested): \(written)\n"),
            ConfigurationSources(file: "\(path): \(written)\n"),
            ConfigurationSources(setting.flag, written),
            ConfigurationSources(environment: (setting.environmentVariable, written)),
        ] {
            sources.flags.append("--insecure")
            #expect(try setting.text(of: sources.configuration()) == expected)
        }
    }

    @Test("A variable from a file with Windows line ends loses its carriage return")
    func carriageReturn() throws {
        let configuration = try ConfigurationSources(
            environment: ("GRIDCACHE_WEIGHT", "2\r"), ("GRIDCACHE_ZONE", "north\r")
        ).configuration()

        #expect(configuration.member.weight == 2)
        #expect(configuration.node.zone == "north")
    }

    @Test("NULL selects the default where it is no value")
    func null() throws {
        #expect(
            try ConfigurationSources(file: "ttl: NULL\nweight: Null\nhttp.host_names: NULL").configuration()
                .explicitSettings == [])
    }
}

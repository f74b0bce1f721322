import GridConfiguration
import Testing

@Suite("Former names of settings")
struct FormerNameTests {
    @Test(
        "A former name sets the same in a file, a flag and a variable",
        arguments: [
            ("hot_cache_size", "near_cache_size", "7"), ("hot_cache_max_mb", "near_cache_max_mb", "7"),
            ("hot_read_cache_ttl", "near_cache_ttl", "7s"),
            ("hand_over_mb_per_sec", "handoff_mb_per_sec", "7"),
            ("membership.founder_grace", "membership.bootstrap_timeout", "7s"),
            ("resp.key_space_ttls", "resp.database_ttls", "1:7s"),
            ("resp.key_space_limits", "resp.database_limits", "1:7MiB"),
        ])
    func everywhere(former: String, path: String, value: String) throws {
        let words = former.split { "._".contains($0) }
        for sources in [
            ConfigurationSources(
                file: "\(former.split(separator: ".").joined(separator: ":\n  ")): \(value)\n"),
            ConfigurationSources("--" + words.joined(separator: "-"), value),
            ConfigurationSources(
                environment: ("GRIDCACHE_" + words.joined(separator: "_").uppercased(), value)),
        ] {
            let configuration = try sources.configuration()
            #expect(Setting.text(of: path, in: configuration) == value)
            #expect(configuration.warnings.isEmpty)
        }
    }

    @Test("Both names in one source are refused")
    func both() {
        for sources in [
            ConfigurationSources(file: "hot_cache_size: 1\nnear_cache_size: 2\n"),
            ConfigurationSources("--hot-cache-size", "1", "--near-cache-size", "2"),
            ConfigurationSources(
                environment: ("GRIDCACHE_HOT_CACHE_SIZE", "1"), ("GRIDCACHE_NEAR_CACHE_SIZE", "2")),
        ] {
            #expect(throws: ConfigurationProblems.self) { try sources.load() }
        }
    }
}

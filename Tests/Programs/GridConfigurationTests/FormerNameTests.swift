import GridConfiguration
import Testing

@Suite("Former names of settings")
struct FormerNameTests {
    @Test(
        "A former name sets the same in a file; as a flag or a variable it is refused with the new name",
        arguments: [
            ("hot_cache_size", "near_cache_size", "7"), ("hot_cache_max_mb", "near_cache_max_mb", "7"),
            ("hot_read_cache_ttl", "near_cache_ttl", "7s"),
            ("hand_over_mb_per_sec", "handoff_mb_per_sec", "7"),
            ("membership.founder_grace", "membership.bootstrap_timeout", "7s"),
            ("resp.key_space_ttls", "resp.database_ttls", "1:7s"),
            ("resp.key_space_limits", "resp.database_limits", "1:7MiB"),
        ])
    func everywhere(former: String, path: String, value: String) throws {
        let file = "\(former.split(separator: ".").joined(separator: ":\n  ")): \(value)\n"
        let configuration = try ConfigurationSources(file: file).configuration()
        #expect(Setting.text(of: path, in: configuration) == value)
        #expect(configuration.warnings.isEmpty)

        func flag(_ path: String) -> String { "--" + path.split { "._".contains($0) }.joined(separator: "-") }
        func variable(_ path: String) -> String {
            "GRIDCACHE_" + path.split(separator: ".").joined(separator: "_").uppercased()
        }
        for (sources, name) in [
            (ConfigurationSources(flag(former), value), flag(path)),
            (ConfigurationSources(environment: (variable(former), value)), variable(path)),
        ] {
            let problems = #expect(throws: ConfigurationProblems.self) { try sources.load() }
            #expect("\(try #require(problems))".contains("is now called \(name)"))
        }
    }

    @Test("Both names in one file are refused")
    func both() {
        #expect(throws: ConfigurationProblems.self) {
            try ConfigurationSources(file: "hot_cache_size: 1\nnear_cache_size: 2\n").load()
        }
    }
}

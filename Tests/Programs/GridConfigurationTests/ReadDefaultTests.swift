import GridConfiguration
import GridNode
import Testing

@Suite("The default of read_from_primary")
struct ReadDefaultTests {
    @Test(
        "Reads go to the primary unless a setting needs local ones",
        arguments: [
            ("--replica-count", "2", true), ("--near-cache-size", "0", true),
            ("--write-concern", "quorum", true),
            ("--resp-replica-addr", "off", true), ("--near-cache-size", "10", false),
            ("--near-cache-size", "10", false),
            ("--resp-replica-addr", "127.0.0.1:6380", false), ("--write-concern", "local", false),
            ("--read-from-primary", "false", false),
        ])
    func derived(flag: String, value: String, expected: Bool) throws {
        let configuration = try ConfigurationSources(flag, value).configuration()

        #expect(configuration.member.readsFromPrimary == expected)
        #expect(configuration.warnings.isEmpty)
    }

    @Test("The setting itself wins")
    func explicit() throws {
        let sources = ConfigurationSources("--write-concern", "local", "--read-from-primary", "true")

        #expect(try sources.configuration().member.readsFromPrimary)
    }

    @Test("Removing the setting where it says the default is no change for a reload")
    func removed() throws {
        let former = try ConfigurationSources("--read-from-primary", "true").configuration()

        #expect(try ConfigurationSources().configuration().changes(since: former) == [])
    }
}

import GridConfiguration
import GridIdentity
import Testing

@Suite("Flags and variables")
struct CommandLineTests {
    @Test("A value follows its flag, or an equals sign, and may contain either")
    func values() throws {
        #expect(try ConfigurationSources("--zone", "a=b").configuration().node.zone == "a=b")
        #expect(try ConfigurationSources("--zone=a=b").configuration().node.zone == "a=b")
        #expect(try ConfigurationSources("--zone=--a").configuration().node.zone == "--a")
        #expect(try ConfigurationSources("--zone", "-a").configuration().node.zone == "-a")
        #expect(try ConfigurationSources("--zone=").configuration().node.zone == "")
    }

    @Test(
        "A flag that is true or false needs no value",
        arguments: [
            (["--insecure"], true), (["--insecure", "--zone", "a"], true), (["--insecure", "true"], true),
            (["--insecure=true"], true), (["--insecure", "false"], false), (["--insecure=false"], false),
        ])
    func booleans(flags: [String], expected: Bool) throws {
        var sources = ConfigurationSources()
        sources.flags = flags

        #expect(try sources.configuration().network.isInsecure == expected)
    }

    @Test("A list is written with commas, with or without blanks")
    func lists() throws {
        let expected = [NodeAddress("127.0.0.1:1"), NodeAddress("[::1]:2")]

        for text in ["127.0.0.1:1,[::1]:2", "127.0.0.1:1, [::1]:2"] {
            let byFlag = try ConfigurationSources("--seed-addrs", text).configuration()
            let byVariable = try ConfigurationSources(environment: ("GRIDCACHE_SEED_ADDRS", text))
                .configuration()
            #expect(byFlag.node.seedAddresses == expected)
            #expect(byVariable.node.seedAddresses == expected)
        }
    }

    @Test("Variables that Kubernetes makes for a service called gridcache get one warning")
    func serviceLinks() throws {
        let configuration = try ConfigurationSources(
            environment: ("GRIDCACHE_SERVICE_HOST", "10.96.0.7"), ("GRIDCACHE_SERVICE_PORT", "6379"),
            ("GRIDCACHE_SERVICE_PORT_RESP", "6379"), ("GRIDCACHE_PORT", "tcp://10.96.0.7:6379"),
            ("GRIDCACHE_PORT_6379_TCP", "tcp://10.96.0.7:6379"), ("GRIDCACHE_PORT_6379_TCP_PROTO", "tcp"),
            ("GRIDCACHE_PORT_6379_TCP_PORT", "6379"), ("GRIDCACHE_PORT_6379_TCP_ADDR", "10.96.0.7"),
            ("GRIDCACHE_NODES_SERVICE_HOST", "10.96.0.8"), ("GRIDCACHE_NODES_PORT_7946_UDP", "x")
        ).configuration()

        #expect(configuration.explicitSettings.isEmpty)
        #expect(
            configuration.warnings.map(\.description) == [
                "GRIDCACHE_NODES_PORT_7946_UDP: ignored, with 9 more: a Kubernetes service link, not a setting; "
                    + "enableServiceLinks: false removes them"
            ])
    }

    @Test(
        "A foreign variable is a warning that does not show its value",
        arguments: ["VERSION", "HOME", "MODE", "HOST", "URL", "PASSWORD", "IMAGE_TAG", "LOG_DIR", ""])
    func foreignVariable(name: String) throws {
        let configuration = try ConfigurationSources(environment: ("GRIDCACHE_" + name, "${planted"))
            .configuration()

        #expect(
            configuration.warnings.map(\.description) == [
                "GRIDCACHE_\(name): ignored: not a setting; see gridcached --help"
            ])
    }

    @Test("Of two variables with one name the first counts, as in the C library")
    func repeatedVariable() throws {
        let sources = ConfigurationSources(environment: ("GRIDCACHE_ZONE", "a"), ("GRIDCACHE_ZONE", "b"))

        #expect(try sources.configuration().node.zone == "a")
    }

    @Test("Problems do not depend on the order of the environment")
    func environmentOrder() {
        let forward = ConfigurationSources(environment: ("GRIDCACHE_ZOEN", ""), ("GRIDCACHE_WIEGHT", ""))
        let backward = ConfigurationSources(environment: ("GRIDCACHE_WIEGHT", ""), ("GRIDCACHE_ZOEN", ""))

        #expect(forward.problems.count == 2)
        #expect(forward.problems == backward.problems)
    }

    @Test("The version is printed before anything is checked")
    func version() throws {
        #expect(try ConfigurationSources("--weight", "x", "--version").load() == .print("gridcached 0.5.0\n"))
    }

    @Test("The short help fits two screens, and names 15 settings that exist")
    func shortHelp() throws {
        guard case .print(let text) = try ConfigurationSources("--help").load() else {
            Issue.record("no help")
            return
        }

        let lines = text.split(separator: "\n", omittingEmptySubsequences: false)
        let flags = Set(text.matches(of: /--[a-z][a-z-]+/).map { String($0.output) })
        #expect(lines.count <= 48 && lines.allSatisfy { $0.count <= 100 })
        #expect(flags.subtracting(Setting.all.map(\.flag)) == ["--config", "--help-all", "--version"])
        #expect(flags.count == 15 + 3)
    }

    @Test("The help is printed whatever else is said, and explains every setting within 100 columns")
    func help() throws {
        guard case .print(let text) = try ConfigurationSources("--zone", "--help-all", "--nonsense").load()
        else {
            Issue.record("no help")
            return
        }

        let lines = text.split(separator: "\n", omittingEmptySubsequences: false)
        for setting in Setting.all {
            #expect(lines.contains { $0.hasPrefix("  \(setting.flag) ") }, "\(setting.flag)")
        }
        #expect(lines.allSatisfy { $0.count <= 100 })
        #expect(text.hasSuffix("\n"))
        #expect(text.contains("  --insecure [true|false]\n"))
        #expect(
            text.contains(
                """
                  --replica-count COUNT
                      Number of replicas of each entry; must match on all members. Allowed: an integer from 1
                      to 8. Default: 3.

                """))
    }

    @Test("The help lists the tuning values of the membership last, as advanced")
    func advanced() throws {
        let parts = FullHelp.text.split(separator: "\nAdvanced: membership tuning\n")
        let flags = parts.map { $0.split(separator: "\n").filter { $0.hasPrefix("  --membership-") } }

        #expect(flags.map(\.count) == [1, 17])
        #expect(flags.first?.first?.hasPrefix("  --membership-profile ") == true)
    }
}

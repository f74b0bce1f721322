import GridConfiguration
import GridDocument
import GridNode
import Testing

@Suite("Precedence")
struct PrecedenceTests {
    /// All three sources, of which the tests remove some.
    private var sources: ConfigurationSources {
        var sources = ConfigurationSources(file: "zone: file\nweight: 2\nreplica_count: 2\n")
        sources.environment = [("GRIDCACHE_ZONE", "variable"), ("GRIDCACHE_WEIGHT", "3"), ("HOME", "/")]
        sources.flags += ["--zone", "flag"]
        return sources
    }

    @Test("A flag wins over a variable, a variable over the file, the file over the default")
    func order() throws {
        let configuration = try sources.configuration()

        #expect(configuration.node.zone == "flag")
        #expect(configuration.member.weight == 3)
        #expect(configuration.member.replicaCount == 2)
        #expect(configuration.member.virtualNodeCount == 256)
    }

    @Test("A profile supplies the timeouts that no source sets")
    func profile() throws {
        var sources = ConfigurationSources(file: "read_timeout: 300ms\nwrite_timeout: null\n")
        sources.flags += ["--membership-profile", "wan"]

        let plane = try sources.configuration().member.dataPlane

        #expect((plane.readTimeout, plane.writeTimeout) == (.milliseconds(300), .seconds(2)))
    }

    @Test("Written settings keep a standard value that overrides the profile")
    func overriddenProfile() throws {
        let sources = ConfigurationSources("--membership-profile", "wan", "--write-timeout", "1s")

        let text = try sources.configuration().document(comparedWith: SidecarConfiguration()).jsonLine

        #expect(text.contains(#""write_timeout": "1s""#))
    }

    @Test("Every value remembers where it was set")
    func origins() throws {
        let configuration = try sources.configuration()

        #expect(configuration.origin(of: "zone") == .flag("--zone"))
        #expect(configuration.origin(of: "weight") == .environment(variable: "GRIDCACHE_WEIGHT"))
        #expect(
            configuration.origin(of: "replica_count")
                == .file(name: "node.yaml", position: DocumentPosition(line: 3, column: 16)))
        #expect(configuration.origin(of: "virtual_nodes") == .standard)
        #expect(
            configuration.explicitSettings == [
                "zone = flag (--zone)", "weight = 3 (GRIDCACHE_WEIGHT)",
                "replica_count = 2 (node.yaml:3:16)",
            ])
    }

    @Test("A flag that repeats the default wins as well")
    func defaultByFlag() throws {
        var sources = ConfigurationSources(file: "ttl: 5m\nseed_addrs: [127.0.0.1:1]\n")
        sources.flags += ["--ttl=0", "--seed-addrs="]

        let configuration = try sources.configuration()

        #expect(configuration.member.defaultTimeToLive == nil)
        #expect(configuration.node.seedAddresses.isEmpty)
    }

    @Test("The file that a flag names wins over the one that the variable names")
    func file() throws {
        var sources = ConfigurationSources(environment: ("GRIDCACHE_CONFIG", "a.yaml"))
        sources.files = ["a.yaml": "zone: a", "b.json": #"{"zone": "b"}"#]

        let byVariable = try sources.configuration()
        sources.flags = ["--config=b.json"]
        let byFlag = try sources.configuration()

        #expect(byVariable.node.zone == "a")
        #expect(byFlag.node.zone == "b")
    }

    @Test("A value that another one hides is checked all the same")
    func hiddenMistake() {
        var sources = ConfigurationSources(file: "weight: heavy\n")
        sources.flags += ["--weight", "2"]

        #expect(
            sources.problems == [
                "node.yaml:1:9: weight: expected an integer from 0 to 100, found 'heavy'"
            ])
    }

    @Test("A null in a file asks for the default")
    func null() throws {
        let configuration = try ConfigurationSources(file: "ttl: null\nzone: ~\nstorage:\n").configuration()

        #expect(configuration.explicitSettings.isEmpty)
    }

    @Test(
        "The unit's secret serves only a file that names neither a secret nor a certificate",
        arguments: [
            ("zone: a", "unit"), ("network: {secret_file: ''}", "unit"),
            ("network: {secret_file: mine}", "mine"),
            ("network: {tls: {ca_file: a, certificate_file: b, key_file: c}}", ""),
        ])
    func defaultSecret(file: String, expected: String) throws {
        var sources = ConfigurationSources(file: file)
        sources.environment = [("GRIDCACHE_DEFAULT_SECRET_FILE", "unit")]

        #expect(try sources.configuration().network.secretFile == expected)
        #expect(try sources.configuration().warnings.isEmpty)
    }

    @Test("A variable that a drop-in sets wins over the unit's secret", arguments: ["other", ""])
    func overriddenSecret(path: String) throws {
        let sources = ConfigurationSources(
            environment: ("GRIDCACHE_DEFAULT_SECRET_FILE", "unit"), ("GRIDCACHE_NETWORK_SECRET_FILE", path))

        #expect(try sources.configuration().network.secretFile == path)
    }
}

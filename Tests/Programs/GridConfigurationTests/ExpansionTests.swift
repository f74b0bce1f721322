import GridConfiguration
import GridNode
import Testing

@Suite("Variables in values")
struct ExpansionTests {
    private static let environment = [
        ("NAME", "web-1"), ("EMPTY", ""), ("MEMORY", "2GB"), ("IP", "127.0.0.2"), ("NOTHING", "null"),
        ("SEEDS", "127.0.0.1:1,127.0.0.1:2"), ("NESTED", "pa$$w${NAME}"), ("STRUCTURE", "a, weight: 9} # b"),
        ("SECRET", "planted"),
    ]

    private func sources(_ file: String) -> ConfigurationSources {
        var sources = ConfigurationSources(file: file)
        sources.environment = Self.environment
        return sources
    }

    @Test(
        "A reference is replaced in a file, a flag and a variable",
        arguments: [
            ("${NAME}", "web-1"), ("a-${NAME}-${NAME}", "a-web-1-web-1"), ("${UNSET:-b c}", "b c"),
            ("${NAME:-b}", "web-1"), ("${EMPTY:-b}", "b"), ("a${EMPTY}", "a"), ("${UNSET:-}", ""),
            ("${UNSET:-[a,b]}", "[a,b]"), ("$${NAME}", "${NAME}"), ("a$$b$", "a$$b$"),
            ("${NESTED}", "pa$$w${NAME}"),
            ("${NOTHING}", "null"), ("${STRUCTURE}", "a, weight: 9} # b"),
        ])
    func replaced(written: String, expected: String) throws {
        var (byFlag, byVariable) = (sources(""), sources(""))
        byFlag.flags = ["--zone", written]
        byVariable.environment.append(("GRIDCACHE_ZONE", written))
        let files = [
            "zone: \(written)", "{zone: \(written)}", "{\"zone\": \"\(written)\"}", "zone: '\(written)'",
        ]

        for sources in files.map(sources) + [byFlag, byVariable] {
            let configuration = try sources.configuration()
            #expect(configuration.node.zone == expected)
            #expect(configuration.member.weight == 1)
        }
    }

    @Test(
        "A variable can supply a number, a list or an item",
        arguments: [
            ("storage: {max_memory_mb: ${MEMORY}}", "storage.max_memory_mb", "2048"),
            ("seed_addrs: ${SEEDS}", "seed_addrs", "127.0.0.1:1,127.0.0.1:2"),
            ("seed_addrs: ${UNSET:-}", "seed_addrs", ""),
            ("seed_addrs: [${IP}:1, ${UNSET:-[::1]:2}]", "seed_addrs", "127.0.0.2:1,[::1]:2"),
            ("weight: 2 # ${UNSET}", "weight", "2"),
        ])
    func typed(text: String, path: String, expected: String) throws {
        #expect(try Setting.text(of: path, in: sources(text).configuration()) == expected)
    }

    @Test(
        "A reference that cannot be expanded is an error with its place and a remedy",
        arguments: [
            (
                "{zone: ${NAME}, seed_addrs: [a:1, ${SEED}]}",
                "1:35: seed_addrs: the environment variable SEED is not set; export it, or give a default with ${SEED:-default}"
            ),
            (
                "local_node_id: ${HOSTNAME}",
                "1:16: local_node_id: the environment variable HOSTNAME is not set; shells do not export it: run "
                    + "'export HOSTNAME=$(hostname)', or add 'Environment=HOSTNAME=%H' to the systemd unit"
            ),
            ("zone: ${A:-${B}}", "1:7: zone: the default of A cannot contain another ${...}"),
            (
                "weight: ${EMPTY}",
                "1:9: weight: expected an integer from 0 to 100, found the value of '${EMPTY}'; it is empty"
            ),
        ])
    func refused(text: String, expected: String) {
        #expect(sources(text).problems == ["node.yaml:\(expected)"])
    }

    @Test(
        "A malformed reference is not repeated", arguments: ["pa${ss", "${}", "${1}", "${A-b}", "${env:A}"])
    func malformed(written: String) {
        #expect(
            ConfigurationSources("--zone", written).problems == [
                "--zone: invalid variable reference; write ${NAME} or ${NAME:-default}, or $${ for a literal ${"
            ])
    }

    @Test(
        "No error shows the value of a variable that was refused, or that should name a secret",
        arguments: [
            "weight: ${SECRET}", "seed_addrs: a:1,${SECRET}",
            "otlp: {endpoint: 'http://u:${SECRET}@collector'}",
            "network: {tls: {key_file: ${SECRET}}}", "otlp: {endpoint: 'http://u:planted@${IP}'}",
        ])
    func refusedSecret(text: String) {
        let problems = sources(text).problems

        #expect(problems.count == 1)
        #expect(!problems.joined().contains("planted"))
    }

    @Test("A secret given in place of its path is neither listed nor reported")
    func secretAsPath() throws {
        let configuration = try sources("insecure: true\nnetwork: {secret_file: ${SECRET}}").configuration()

        let error = #expect(throws: ConfigurationProblems.self) { try configuration.requireHiddenSecrets() }

        #expect(configuration.listing(withOrigins: false).contains("network.secret_file = ${SECRET}"))
        #expect(
            error?.description
                == "node.yaml:2:24: network.secret_file: there is no accessible file at '${SECRET}'; this setting "
                + "takes a path, not the secret itself")
    }

    @Test("A name with a reference in the style of a shell is kept, with a warning")
    func withoutBraces() throws {
        #expect(
            try sources("local_node_id: $NAME").configuration().warnings.map(\.description) == [
                "node.yaml:1:16: local_node_id: the name '$NAME' is used as written; to insert an environment "
                    + "variable, write ${NAME}"
            ])
    }
}

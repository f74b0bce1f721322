import GridConfiguration
import GridYAML
import Testing

@testable import gridcached

@Suite("The unit of the installed service")
struct ServiceUnitTests {
    private static let shown = """
        ExecStart={ path=/usr/bin/gridcached ; argv[]=/usr/bin/gridcached --config /etc/g.yaml ; ignore_errors=no }
        MemoryHigh=infinity
        MemoryMax=268435456
        Environment=A=1 "B=two \\"words\\""
        EnvironmentFiles=/etc/default/a b (ignore_errors=yes)
        WorkingDirectory=
        User=gridcached
        Group=
        SupplementaryGroups=x y
        ReadWritePaths=-/srv/open
        InaccessiblePaths=/srv/closed
        PrivateTmp=yes
        ProtectHome=yes
        ProtectSystem=strict
        RuntimeDirectory=gridcached
        StateDirectory=gridcached
        BindReadOnlyPaths=/srv/keys:/run/user/keys:rbind

        """

    /// `error`, `warning` or `valid`, with the explanation.
    private func verdict(on flags: [String]) throws -> String {
        let loader = ConfigurationLoader(
            arguments: flags, environment: [], hostName: "host", readFile: { _ in [] },
            parse: DocumentReader.read)
        guard case .run(let configuration) = try loader.load() else { return "no configuration" }
        let sandbox = try #require(ServiceUnit(Self.shown)).sandbox
        do throws(ConfigurationProblems) {
            return try sandbox.check(configuration).first.map { "warning: \($0)" } ?? "valid"
        } catch {
            return "error: \(error)"
        }
    }

    @Test("The command line, the user, the variables and the memory limit are read")
    func properties() throws {
        let unit = try #require(ServiceUnit(Self.shown))

        #expect(unit.arguments == ["--config", "/etc/g.yaml"])
        #expect([unit.user, unit.group] + unit.supplementaryGroups == ["gridcached", "", "x", "y"])
        #expect(unit.variables == ["A=1", #"B=two "words""#])
        #expect(unit.environmentFiles == ["/etc/default/a b"])
        #expect(unit.workingDirectory == "/" && unit.memoryByteCount == 268_435_456)
    }

    @Test(
        "A unit that is missing, runs something else or expands its arguments is not imitated",
        arguments: [
            "", "User=\nMemoryMax=infinity\n", "ExecStart={ path=/bin/run ; argv[]=/bin/run ; }",
            "ExecStart={ path=/bin/gridcached ; argv[]=/bin/gridcached $OPTIONS ; }",
        ])
    func foreign(text: String) { #expect(ServiceUnit(text) == nil) }

    @Test("A file of variables may have comments, spaces and quotes")
    func environmentFile() {
        let text = "# A=0\n; A=0\n\nA = 1\nB='x  y'\r\nC=\nD=a=b c\n"

        #expect(ServiceUnit.variables(inFile: text) == ["A=1", "B=x  y", "C=", "D=a=b c"])
    }

    @Test(
        "What the sandbox hides or protects is an error if the node needs it to start, and otherwise a warning",
        arguments: [
            ("--network-secret-file", "/etc/gridcached/secret", "valid", ""),
            ("--network-secret-file", "/run/user/1000/secret", "error", "ProtectHome="),
            ("--network-secret-file", "/run/user/keys/secret", "valid", ""),
            ("--network-secret-file", "/run/users/secret", "valid", ""),
            ("--http-token-file", "/srv/closed/token", "error", "InaccessiblePaths="),
            ("--resp-users-file", "/var/tmp/users.acl", "error", "PrivateTmp="),
            ("--resp-unix-socket", "/run/gridcached/redis.sock", "valid", ""),
            ("--resp-unix-socket", "/run/redis/redis.sock", "error", "ReadWritePaths="),
            ("--resp-unix-socket", "/tmp/redis.sock", "warning", "PrivateTmp="),
            ("--snapshot-url", "file:///var/lib/gridcached/a", "valid", ""),
            ("--snapshot-url", "file:///srv/open/a", "valid", ""),
            ("--snapshot-url", "file:///srv/a", "warning", "ReadWritePaths="),
            ("--snapshot-url", "file:///tmp/a", "warning", "PrivateTmp="),
            ("--snapshot-source-url", "file:///srv/a", "valid", ""),
        ])
    func sandbox(flag: String, value: String, kind: String, cause: String) throws {
        let verdict = try verdict(on: [flag, value])

        #expect(verdict.hasPrefix(kind) && (cause.isEmpty || verdict.contains(cause)), "\(verdict)")
    }
}

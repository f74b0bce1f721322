import GridCommandLine
import Testing

@testable import gridctl

@Suite("The files of new hosts")
struct HostSetupTests {
    private func setup(_ hosts: String, cluster: String = "shop", memory: String? = nil) throws -> HostSetup {
        try HostSetup(
            hosts: hosts, cluster: cluster, memory: memory, reads: .primary,
            secrets: HostSetup.Secrets { "planted" })
    }

    @Test("Seeds come from all zones, a majority is awaited, and only digests of passwords reach a host")
    func cluster() throws {
        let setup = try setup("a1=a,a2=a,a3=a,a4=a,a5=a, b1=b c1=c")
        let files = setup.files(of: setup.hosts[6])

        #expect(
            files[0].text.contains(#"seed_addrs: ["a1:7946", "b1:7946", "c1:7946", "a2:7946", "a3:7946"]"#))
        #expect(files[0].text.contains("min_initial_members: 4\n") && files[0].text.contains(#"zone: "c""#))
        #expect(files.filter { $0.text.contains("planted") }.map(\.name) == ["secret", "token"])
    }

    @Test("IPv6 hosts listen on IPv6, and a name is never taken for a variable")
    func spelling() throws {
        let setup = try setup("[2001:db8::1],2001:db8::2", cluster: "${HOME}")
        let text = setup.configuration(of: setup.hosts[0])

        #expect(text.contains(#"local_address: "[2001:db8::1]:7946""#) && text.contains(#""[::]:6379""#))
        #expect(text.contains(#"cluster_name: "$${HOME}""#))
    }

    @Test(
        "A list that is no cluster is refused",
        arguments: [",", "a,A", "a=x,b", "a:7946", "../a", "a/b", "10.0.0.300", "=x"])
    func mistakes(hosts: String) { #expect(throws: CommandProblem.self) { try setup(hosts) } }

    @Test("The memory limit is written only if it was given", arguments: [nil, "4GB"])
    func memory(limit: String?) throws {
        let setup = try setup("a", memory: limit)
        let lines = setup.configuration(of: setup.hosts[0]).split(separator: "\n")

        #expect(
            lines.filter { $0.hasPrefix("  max_memory_mb") }
                == (limit == nil ? [] : [#"  max_memory_mb: "4GB""#]))
    }
}

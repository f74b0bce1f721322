import Glibc
import GridConfiguration
import GridDocument
import GridIdentity
import GridNode
import GridYAML
import Testing

@Suite("Files in configs/sidecar")
struct ExampleFileTests {
    /// The root of the repository, found from this file.
    static let root = #filePath.split(separator: "/", omittingEmptySubsequences: false)
        .dropLast(4).joined(separator: "/")

    private static let names = [
        "full-reference.yaml", "single.json", "single.yaml", "three-nodes-quic/a.yaml",
        "three-nodes-quic/b.yaml", "three-nodes-quic/c.yaml", "three-nodes-tls/a.yaml",
        "three-nodes-tls/b.yaml", "three-nodes-tls/c.yaml", "three-nodes/a.yaml", "three-nodes/b.yaml",
        "three-nodes/c.yaml",
    ]

    private func configuration(_ name: String) throws -> SidecarConfiguration {
        let outcome = try ConfigurationLoader(
            arguments: ["--config", "\(Self.root)/configs/sidecar/\(name)"], environment: [],
            hostName: "host",
            readFile: readWholeFile, parse: DocumentReader.read
        ).load()
        guard case .run(let configuration) = outcome else {
            throw ConfigurationSources.UnexpectedText(text: "\(outcome)")
        }
        return configuration
    }

    @Test("Every file loads without warnings", arguments: names)
    func loads(name: String) throws {
        #expect(try configuration(name).warnings.isEmpty)
    }

    @Test("The tests know every file")
    func complete() {
        #expect(Self.files(below: "\(Self.root)/configs/sidecar", prefix: "").sorted() == Self.names)
    }

    @Test(
        "The reference and its page are what the table writes",
        arguments: [
            ("configs/sidecar/full-reference.yaml", Setting.referenceText),
            ("Sources/GridCache/GridCache.docc/ConfigurationReference.md", Setting.pageText),
        ])
    func reference(name: String, expected: String) throws {
        let path = "\(Self.root)/\(name)"
        if getenv("GRID_WRITE_REFERENCE") != nil, let file = fopen(path, "w") {
            fputs(expected, file)
            fclose(file)
        }

        let text = String(decoding: try readWholeFile(path), as: UTF8.self)

        #expect(text == expected, "set GRID_WRITE_REFERENCE and run this test once to write the file anew")
    }

    @Test("The reference means nothing but the defaults")
    func referenceValues() throws {
        let written = try configuration("full-reference.yaml")
        let standard = try ConfigurationSources().configuration()

        for setting in Setting.all { #expect(setting.text(of: written) == setting.text(of: standard)) }
        #expect(written.explicitSettings.count == Setting.all.count - 7)
    }

    @Test("The YAML and the JSON example of a single node agree but for the log's format")
    func single() throws {
        let yaml = try configuration("single.yaml")
        let json = try configuration("single.json")

        #expect(yaml.replication == json.replication)
        #expect(yaml.member == json.member)
        #expect(yaml.storage == json.storage)
        #expect(yaml.node == json.node)
        #expect(json.log.format == .json)
    }

    @Test(
        "The three nodes form one cluster and share no name or port",
        arguments: ["three-nodes", "three-nodes-quic", "three-nodes-tls"])
    func threeNodes(folder: String) throws {
        let nodes = try ["a", "b", "c"].map { try configuration("\(folder)/\($0).yaml") }
        let ports = nodes.map {
            [$0.network.bindAddress.port, $0.resp.bindAddress?.port, $0.http.bindAddress?.port]
        }

        #expect(nodes.map(\.node.name) == ["a", "b", "c"])
        #expect(ports == [[7946, 6379, 7980], [7947, 6380, 7981], [7948, 6381, 7982]])
        #expect(nodes.allSatisfy { $0.node.seedAddresses == nodes.map(\.node.address) })
        #expect(nodes.allSatisfy { $0.node.clusterName == nodes[0].node.clusterName })
        #expect(nodes.allSatisfy { $0.member.readsFromPrimary })
        #expect(nodes.allSatisfy { $0.network.hasCertificate == (folder != "three-nodes") })
    }

    @Test(
        "The manifests for Kubernetes have settings that load with their variables",
        arguments: [("gridcached", 5), ("sidecar", 0)])
    func kubernetes(manifest: String, drainSeconds: Int) throws {
        let path = "\(Self.root)/configs/deploy/kubernetes/\(manifest).yaml"
        let lines = String(decoding: try readWholeFile(path), as: UTF8.self).split(
            separator: "\n", omittingEmptySubsequences: false)
        let settings = lines.drop { $0 != "  gridcached.yaml: |" }.dropFirst().prefix { $0.hasPrefix("    ") }
        var sources = ConfigurationSources(file: settings.map { $0.dropFirst(4) }.joined(separator: "\n"))
        sources.environment = [
            ("GRIDCACHE_LOCAL_NODE_ID", "gridcached-0"),
            ("GRIDCACHE_LOCAL_ADDRESS", "192.0.2.1:7946"),
            ("GRIDCACHE_SEED_ADDRS", "gridcached-members.default.svc:7946"),
        ]
        for (name, _) in sources.environment { #expect(lines.contains { $0.contains("name: \(name)") }) }

        let configuration = try sources.configuration()

        #expect(configuration.warnings.isEmpty)
        #expect(configuration.http.drainDelay == .seconds(drainSeconds))
        #expect(configuration.node.minimumInitialMemberCount == 2)
        #expect(configuration.member.readsFromPrimary)
    }

    @Test("The settings for systemd name the secret, and leave the memory limit to the cgroup")
    func systemd() throws {
        let path = "\(Self.root)/configs/deploy/systemd/gridcached.yaml"
        var sources = ConfigurationSources(file: String(decoding: try readWholeFile(path), as: UTF8.self))
        sources.containerByteCount = 256 << 20

        #expect(try sources.configuration().network.secretFile == "/etc/gridcached/secret")
        #expect(try sources.configuration().storage.memoryLimitInMebibytes <= 128)
        #expect(try sources.configuration().warnings.isEmpty)
        #expect(try sources.configuration().member.readsFromPrimary)
    }

    @Test("Every variable of the compose file is a setting")
    func compose() throws {
        let text = String(
            decoding: try readWholeFile("\(Self.root)/configs/deploy/container/compose.yaml"), as: UTF8.self)
        let names = Set(Setting.all.map(\.environmentVariable))
        let used = text.matches(of: /GRIDCACHE_[A-Z_]+/).map { String($0.output) }

        #expect(used.count > 10)
        #expect(used.allSatisfy(names.contains))
    }

    /// The regular files below a folder, with paths from there.
    private static func files(below folder: String, prefix: String) -> [String] {
        guard let stream = opendir(folder) else { return [] }
        defer { closedir(stream) }
        var names: [String] = []
        while let entry = readdir(stream) {
            let isFolder = entry.pointee.d_type == UInt8(DT_DIR)
            let name = withUnsafeBytes(of: entry.pointee.d_name) { bytes in
                String(decoding: bytes.prefix { $0 != 0 }, as: UTF8.self)
            }
            if name.hasPrefix(".") { continue }
            names +=
                isFolder ? files(below: "\(folder)/\(name)", prefix: "\(prefix)\(name)/") : [prefix + name]
        }
        return names
    }
}

import Foundation
import GridCache
import GridCacheConfiguration
import Testing

@Suite("Options from a file")
struct OptionsFileTests {
    private func options(from text: String) throws -> GridCache.Options {
        let file = FileManager.default.temporaryDirectory.appending(path: "\(UUID()).yaml")
        try Data(text.utf8).write(to: file)
        defer { try? FileManager.default.removeItem(at: file) }
        return try GridCache.Options(contentsOf: file.path)
    }

    @Test("A member takes what the file of the sidecar says")
    func settings() throws {
        let options = try options(
            from:
                "local_node_id: shop-1\nreplica_count: 2\nstorage: {max_memory_mb: 64}\nttl: 5m\nleave_timeout: 1m\n"
        )

        #expect(options.memberName == "shop-1")
        #expect(options.replicaCount == 2)
        #expect(options.memoryLimitInBytes == 64 << 20)
        #expect(options.defaultTimeToLive == .seconds(300))
        #expect(options.leaveTimeout == .seconds(60))
    }

    @Test("A member keeps the library's local reads unless the file names the setting")
    func reads() throws {
        #expect(try !options(from: "replica_count: 2").readsFromPrimary)
        #expect(try options(from: "read_from_primary: true").readsFromPrimary)
    }

    @Test(
        "A secret that everybody on the machine can read is refused, as the sidecar does",
        arguments: [0o640, 0o644])
    func exposedSecret(mode: Int) throws {
        let secret = FileManager.default.temporaryDirectory.appending(path: "\(UUID())").path
        _ = FileManager.default.createFile(
            atPath: secret, contents: Data("secret".utf8), attributes: [.posixPermissions: mode])
        defer { try? FileManager.default.removeItem(atPath: secret) }

        let options = try? options(from: "network: {secret_file: \(secret)}")

        #expect((options == nil) == (mode == 0o644))
    }

    @Test("Everything that is wrong is named with its place")
    func mistakes() {
        let error = #expect(throws: GridCacheError.self) {
            try options(from: "replica_cuont: 2\nzone: 7\nreplica_count: 99\n")
        }

        guard case .invalidOptions(let problems)? = error else {
            Issue.record("\(String(describing: error))")
            return
        }
        #expect(problems.contains { $0.contains(".yaml:1:1: ") && $0.contains("replica_count") })
        #expect(problems.contains { $0.contains(".yaml:3:16: replica_count") })
    }

    @Test("Units and variables are read as by the sidecar, and warnings reach the caller")
    func warnings() throws {
        let file = FileManager.default.temporaryDirectory.appending(path: "\(UUID()).yaml")
        try Data("zone: “a”\nstorage: {max_memory_mb: ${UNSET_IN_TESTS:-2GB}}\n".utf8).write(to: file)
        defer { try? FileManager.default.removeItem(at: file) }
        var warnings: [String] = []

        let options = try GridCache.Options(contentsOf: file.path) { warnings.append($0) }

        #expect(options.memoryLimitInBytes == 2 << 30)
        #expect(
            warnings.contains { $0.hasPrefix("\(file.path):1:7: zone: the name '“a”' is used as written") })
    }

    @Test("A file that is not there is named")
    func absence() {
        let error = #expect(throws: GridCacheError.self) {
            try GridCache.Options(contentsOf: "/nowhere/gridcache.yaml")
        }

        #expect("\(error.map(String.init(describing:)) ?? "")".contains("/nowhere/gridcache.yaml"))
    }

    @Test("A file without a memory limit leaves the library's default in force")
    func standardMemoryLimit() throws {
        let options = try options(from: "replica_count: 2\n")

        #expect(options.chosenMemoryLimitInBytes == nil)
        #expect(options.shardCount == nil)
    }
}

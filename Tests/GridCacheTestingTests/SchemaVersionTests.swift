import GridCache
import GridCacheTesting
import Synchronization
import Testing

@Suite("Schema versions of a namespace")
struct SchemaVersionTests {
    private struct OldUser: Codable, Equatable { var name: String }
    private struct NewUser: Codable, Equatable { var fullName: String }

    /// Two releases of an app on two members, and their database.
    private final class Deploy: Sendable {
        let cluster: TestCluster
        let old: CacheNamespace<OldUser>
        let new: CacheNamespace<NewUser>
        let loadCount = Atomic(0)

        init(from version: Int = 1, options: GridCache.Options = GridCache.Options()) throws {
            cluster = try TestCluster(memberCount: 4, options: options)
            old = cluster[0].cache.namespace(
                "users", of: OldUser.self, expiring: .after(.seconds(10)),
                options: NamespaceOptions(schemaVersion: version))
            new = cluster[1].cache.namespace(
                "users", of: NewUser.self, expiring: .after(.seconds(60)),
                options: NamespaceOptions(schemaVersion: version + 1))
        }

        /// What both releases get while the database has `name`.
        func read(_ name: String) async throws -> [String] {
            let first = try await old.get(7, tags: ["old"]) { OldUser(name: self.load(name)) }
            let second = try await new.get(7, tags: ["new"]) { NewUser(fullName: self.load(name)) }
            cluster.advance(by: .milliseconds(100))
            return [first.name, second.fullName]
        }

        private func load(_ name: String) -> String {
            loadCount.add(1, ordering: .relaxed)
            return name
        }
    }

    @Test("Each version loads a key once", arguments: [0, 1])
    func sideBySide(version: Int) async throws {
        let deploy = try Deploy(from: version)
        for _ in 0..<10 { #expect(try await deploy.read("Ada") == ["Ada", "Ada"]) }

        #expect(deploy.loadCount.load(ordering: .relaxed) == 2)
        #expect(deploy.old.statistics.decodeFailureCount + deploy.new.statistics.decodeFailureCount == 0)
    }

    @Test("What ends the value of one version ends that of the other", arguments: 0..<8)
    func endings(way: Int) async throws {
        let deploy = try Deploy()
        let cache = deploy.cluster[2].cache
        _ = try await deploy.read("Ada")
        switch way {
        case 0: try await deploy.old.delete(7)
        case 1: try await deploy.new.delete(7)
        case 2: try await cache.delete("users:7")
        case 3: try await cache.invalidate(tag: "old")
        case 4: try await cache.invalidate(tag: "new")
        case 5: try await deploy.old.clear()
        case 6: try await deploy.new.set(7, to: NewUser(fullName: "Grace"))
        default: deploy.cluster.advance(by: .seconds(10))
        }
        deploy.cluster.advance(by: .milliseconds(100))

        #expect(try await deploy.read("Grace") == ["Grace", "Grace"])
    }

    @Test("A value of another version is a miss, also for an update")
    func miss() async throws {
        let deploy = try Deploy()
        let version = try await deploy.old.set(7, to: OldUser(name: "Ada"))

        #expect(try await deploy.new.get(7, atLeast: version) == nil)
        #expect(try await deploy.new.update(7) { $0 ?? NewUser(fullName: "none") }?.fullName == "none")
    }

    @Test("Values that are too large together are stored one at a time")
    func tooLarge() async throws {
        var options = GridCache.Options()
        options.maximumValueByteCount = 1_000
        let (deploy, name) = (try Deploy(options: options), String(repeating: "a", count: 600))

        #expect(try await deploy.read(name) == [name, name])
        #expect(try await deploy.new.get(7)?.fullName == name)
    }

    @Test("Bytes that look like the values of several versions are read back as they were written")
    func lookalike() async throws {
        let cache = try TestCluster(memberCount: 1)[0].cache
        try await cache.namespace("n", of: [UInt8].self, options: NamespaceOptions(schemaVersion: 3)).set(
            1, to: [1, 2])
        let stored = try #require(try await cache.get("n:1"))
        let plain = cache.namespace("n", of: [UInt8].self)

        #expect(stored == [0xFE] + "GCschm".utf8 + [1, 3, 0, 2, 0, 0, 0, 1, 2])
        #expect(try await plain.get(1) == nil)
        for count in 0...stored.count {
            try await plain.set(2, to: Array(stored.prefix(count)))
            #expect(try await plain.get(2) == Array(stored.prefix(count)))
        }
    }

    @Test("A version out of range is refused")
    func range() async throws {
        let cache = try TestCluster(memberCount: 1)[0].cache
        let numbers = cache.namespace("n", of: Int.self, options: NamespaceOptions(schemaVersion: -1))

        await #expect(
            throws: GridCacheError.invalidOptions([
                "namespace n: schemaVersion must be between 0 and 65535, not -1"
            ])
        ) {
            try await numbers.get(1)
        }
    }
}

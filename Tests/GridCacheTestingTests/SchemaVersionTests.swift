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

    private struct Outage: Error {}

    /// The namespace as two releases have it.
    private func releases(
        _ versions: [Int], in cluster: TestCluster, _ change: (inout NamespaceOptions) -> Void = { _ in }
    ) -> (CacheNamespace<String>, CacheNamespace<String>) {
        let both = versions.enumerated().map { member, version in
            cluster.texts(at: member) {
                ($0.schemaVersion, $0.writeConcern) = (version, .all)
                change(&$0)
            }
        }
        return (both[0], both[1])
    }

    private static let pairs = [[0, 1], [1, 0], [1, 2]]

    @Test("Updates keep the sessions of the other version, and a deletion ends all", arguments: pairs)
    func sessions(versions: [Int]) async throws {
        let (old, new) = releases(versions, in: try TestCluster.ofFour())
        try await old.set("k", to: "a")

        #expect(try await new.update("k") { $0 } == nil)
        #expect(try await old.get("k") == "a")
        for _ in 0..<2 {
            try await new.update("k") { ($0 ?? "") + "n" }
            try await old.update("k") { ($0 ?? "") + "o" }
        }
        #expect(try await [old.get("k"), new.get("k")] == ["aoo", "nn"])

        try await new.update("k") { _ in nil }
        #expect(try await [old.get("k"), new.get("k")] == [nil, nil])
    }

    @Test("An update of a loaded value ends the one that the other version has loaded", arguments: pairs)
    func updateOfLoaded(versions: [Int]) async throws {
        let (old, new) = releases(versions, in: try TestCluster.ofFour())
        for release in [old, new] { _ = try await release.get("k") { "Ada" } }

        try await new.update("k") { $0.map { _ in "Grace" } }

        #expect(try await old.get("k") { "Grace" } == "Grace")
    }

    @Test(
        "A reload, an absence or a failure leaves the other version its stale value", arguments: pairs,
        ["new", "nil", "outage"])
    func staleValue(versions: [Int], result: String) async throws {
        let cluster = try TestCluster.ofFour()
        let (old, new) = releases(versions, in: cluster) { $0.staleIfError = .seconds(30) }
        for release in [old, new] { _ = try await release.get("k") { "first" } }
        cluster.advance(by: .seconds(65))

        _ = try await new.get("k") { () -> String? in
            guard result != "outage" else { throw Outage() }
            return result == "nil" ? nil : result
        }

        #expect(try await old.get("k") == nil)
        #expect(try await old.get("k") { () -> String in throw Outage() } == "first")
        await old.waitForLoads()
        #expect(try await new.get("k") == (result == "new" ? "new" : nil))
        cluster.advance(by: .seconds(30))
        await #expect(throws: Outage.self) { try await old.get("k") { () -> String in throw Outage() } }
    }

    @Test("A backoff holds only for the version whose loads have failed", arguments: pairs, [false, true])
    func backoff(versions: [Int], hasValue: Bool) async throws {
        let cluster = try TestCluster.ofFour()
        let (old, canary) = releases(versions, in: cluster) { $0.failureBackoff = .seconds(20) }
        if hasValue { try await old.set("k", to: "old", expiring: .after(.seconds(5))) }
        for _ in 0..<5 { _ = try? await canary.get("k") { () -> String in throw Outage() } }
        #expect(try await old.get("k") == (hasValue ? "old" : nil))
        cluster.advance(by: .seconds(6))

        #expect(try await old.get("k") { "loaded" } == "loaded")

        await #expect(throws: (any Error).self) { try await canary.get("k") { "early" } }
        #expect(canary.statistics.loadCount == 3)
        cluster.advance(by: .seconds(15))
        #expect(try await [canary.get("k") { "late" }, old.get("k") { "again" }] == ["late", "loaded"])
    }

    @Test("An absence holds only for the version that has loaded it", arguments: pairs, [false, true])
    func absence(versions: [Int], isValueFirst: Bool) async throws {
        let cluster = try TestCluster.ofFour()
        let (old, canary) = releases(versions, in: cluster) { $0.negativeTimeToLive = .seconds(10) }
        if isValueFirst { _ = try await old.get("k") { "old" } }

        for _ in 0..<3 {
            #expect(try await canary.get("k") { () -> String? in nil } == nil)
            #expect(try await old.get("k") { () -> String? in "old" } == "old")
        }

        #expect([old, canary].map(\.statistics.loadCount) == [1, 1])
        cluster.advance(by: .seconds(11))
        #expect(try await canary.get("k") { () -> String? in "new" } == "new")
        #expect(try await old.get("k") == "old")
    }

    @Test("A refresh leaves the other version its value until that expires", arguments: pairs)
    func refresh(versions: [Int]) async throws {
        let cluster = try TestCluster.ofFour()
        let (old, new) = releases(versions, in: cluster) { $0.refreshAhead = .seconds(20) }
        for release in [old, new] { _ = try await release.get("k") { "first" } }
        cluster.advance(by: .seconds(45))

        _ = try await new.get("k") { "second" }
        await new.waitForLoads()

        #expect(try await [old.get("k"), new.get("k")] == ["first", "second"])
        cluster.advance(by: .seconds(16))
        #expect(try await [old.get("k"), new.get("k")] == [nil, "second"])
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

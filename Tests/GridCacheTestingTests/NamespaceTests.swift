import GridCache
import GridCacheTesting
import Testing

@Suite("Namespaces, tags and members without slots", .timeLimit(.minutes(3)))
struct NamespaceTests {
    private struct User: Codable, Equatable {
        var name: String
    }

    @Test("A value that does not decode is an error for a read, and a counted miss for a loader")
    func decoding() async throws {
        let cache = try TestCluster.ofFour()[0].cache
        let users = cache.namespace("users", of: User.self)
        try await cache.set("users:7", to: #"{"title": 1}"#)

        let error = await #expect(throws: GridCacheError.self) { try await users.get(7) }
        #expect("\(try #require(error))".contains("users:7"))
        #expect(try await users.get(7) { User(name: "new") } == User(name: "new"))
        #expect(try await cache.get("users:7", as: String.self) == #"{"name":"new"}"#)
        #expect((users.statistics.decodeFailureCount, users.statistics.missCount) == (2, 1))
    }

    @Test("A namespace's writes have its own concern, and those of others the cache's")
    func writeConcern() async throws {
        let cluster = try TestCluster.ofFour { $0.writeConcern = .all }
        let owners = cluster.owners(of: "n:k")
        let cache = cluster[owners[0]].cache
        let options = NamespaceOptions(timeout: .seconds(5), writeConcern: .local)
        let hasty = cache.namespace("n", of: Int.self, options: options)
        // A primary asks the other owners before its first write.
        try await hasty.set("k", to: 0)
        cluster[owners[1]].pause(for: .seconds(10))
        let start = cluster.elapsed

        try await hasty.set("k", to: 1)
        #expect(try await hasty.get("k") == 1)
        try await hasty.delete("k")
        try await hasty.delete(keys: ["k"])

        #expect(cluster.elapsed - start < .milliseconds(50))
        await #expect(throws: GridCacheError.self) {
            try await cache.namespace("n", of: Int.self).set("k", to: 2)
        }
    }

    @Test(
        "With the concern local, a namespace is written and read back while the other zone is silent",
        arguments: [2, 3, 4])
    func localWritesInZone(member: Int) async throws {
        let options = ["east", "east", "west", "west", "west"].enumerated().map { index, zone in
            var options = GridCache.Options()
            (options.zone, options.replicaCount, options.virtualNodeCount) = (zone, 2, 16)
            if index == 4 { options.weight = 0 }
            return options
        }
        let cluster = try TestCluster(members: options)
        let hasty = cluster[member].cache.namespace(
            "n", of: Int.self, options: NamespaceOptions(writeConcern: .local))
        for far in 0..<2 { cluster[far].pause(for: .seconds(10)) }
        let start = cluster.elapsed

        for key in 0..<8 {
            try await hasty.set(key, to: key)
            #expect(try await hasty.get(key) == key)
            try await hasty.delete(key)
            #expect(try await hasty.get(key) == nil)
        }

        #expect(cluster.elapsed - start < .milliseconds(200))
    }

    @Test("Updates through all members lose nothing, and keep tags and expiry")
    func update() async throws {
        let cluster = try TestCluster.ofFour()
        try await cluster[0].cache.namespace("c", of: Int.self).set(
            "k", to: 0, tags: ["t"], expiring: .after(.seconds(50)))

        try await withThrowingDiscardingTaskGroup { group in
            for number in 0..<20 {
                group.addTask {
                    try await cluster[number % 4].cache.namespace("c", of: Int.self).update("k") {
                        ($0 ?? 0) + 1
                    }
                }
            }
        }
        cluster.advance(by: .seconds(1))

        let entry = try #require(try await cluster[1].cache.entry("c:k"))
        #expect(entry.value == Array("20".utf8))
        #expect(try #require(entry.timeToLive) < .seconds(50))
        try await cluster[2].cache.invalidate(tag: "t")
        #expect(try await cluster[1].cache.get("c:k") == nil)
    }

    @Test("An update adds its tags, and that of the namespace, to those of the value", arguments: 0..<4)
    func updateAddsTags(member: Int) async throws {
        let cluster = try TestCluster.ofFour()
        let (cache, texts) = (cluster[member].cache, cluster.texts(at: member))
        for key in ["a", "b"] { try await texts.set(key, to: "1", tags: ["old " + key]) }
        try await cache.set("n:c", to: "1")
        try await cache.invalidate(tag: "new b")

        for key in ["a", "b", "c"] {
            try await texts.update(key, tags: ["new " + key]) { $0.map { $0 + "2" } }
        }

        #expect(try await texts.get(keys: ["a", "b", "c"]) == ["a": "12", "b": "12", "c": "12"])
        try await cache.invalidate(tags: ["old a", "new b"])
        #expect(try await texts.get(keys: ["a", "b", "c"]) == ["c": "12"])
        try await texts.clear()
        #expect(try await texts.get("c") == nil)
    }

    @Test("No two namespaces share a key")
    func distinctKeys() async throws {
        let cache = try TestCluster.ofFour()[0].cache
        let places = [("a", "b:c"), ("a:b", "c"), ("a%3Ab", "c")]
        for (name, key) in places { try await cache.namespace(name, of: String.self).set(key, to: name) }

        for (name, key) in places {
            #expect(try await cache.namespace(name, of: String.self).get(key) == name)
        }
        #expect(try await cache.get("a%3Ab:c") == Array("a:b".utf8))
    }

    @Test("Reads renew a sliding expiry, and a write may keep the expiry")
    func expiries() async throws {
        let cluster = try TestCluster.ofFour()
        var options = NamespaceOptions()
        options.slidesExpiry = true
        let cache = cluster[0].cache
        let sessions = cache.namespace("s", of: String.self, expiring: .after(.seconds(2)), options: options)
        try await sessions.set("k", to: "v")
        try await cache.set(["kept": "old", "other": "old"], expiring: .after(.seconds(3)))
        try await cache.setKeepingExpiry("kept", to: "new")
        try await cache.delete(["other"])
        #expect(try await cache.get("kept", as: String.self) == "new")
        #expect(try await cache.get("other") == nil)

        for _ in 0..<4 {
            cluster.advance(by: .seconds(1))
            #expect(try await sessions.get("k") == "v")
        }
        #expect(try await cache.get("kept") == nil)
        cluster.advance(by: .seconds(2))
        #expect(try await sessions.get("k") == nil)
    }

    @Test("An invalidation reaches every member and near cache, and spares other and later entries")
    func invalidation() async throws {
        let cluster = try TestCluster.ofFour { $0.nearCacheCapacity = 64 }
        for key in 0..<10 {
            try await cluster.texts(at: key % 4).set(key, to: "v", tags: ["all", "mod \(key % 2)"])
        }
        func keys(at member: Int) async throws -> [Int] {
            try await cluster.texts(at: member).get(keys: Array(0..<10)).keys.sorted()
        }
        for round in 0..<40 { _ = try await keys(at: round % 4) }

        try await cluster[0].cache.invalidate(tag: "mod 1")
        for member in 0..<4 { #expect(try await keys(at: member) == [0, 2, 4, 6, 8]) }
        try await cluster.texts(at: 1).clear()
        try await cluster.texts(at: 2).set(3, to: "later", tags: ["mod 1"])
        cluster.advance(by: .seconds(2))
        for member in 0..<4 { #expect(try await keys(at: member) == [3]) }
    }

    @Test("An invalidation on one side of a partition holds after the healing, also at a restarted member")
    func partition() async throws {
        let cluster = try TestCluster.ofFour()
        for key in 0..<20 { try await cluster[0].cache.set("k\(key)", to: "v", tags: ["t"], concern: .all) }
        cluster.partition([0, 1], [2, 3])
        cluster.advance(by: .seconds(15))

        try await cluster[0].cache.invalidate(tag: "t")
        cluster[1].crash()
        cluster[1].restart()
        cluster.heal()
        try cluster.settle()

        for member in cluster.members {
            for key in 0..<20 { #expect(try await member.cache.get("k\(key)") == nil) }
        }
    }

    @Test("A value is found under `name:key` whatever their lengths")
    func names() async throws {
        let cache = try TestCluster(memberCount: 1)[0].cache
        for (nameCount, keyCount) in [(0, 0), (31, 224), (32, 1), (1, 225)] {
            let (name, key) = (
                String(repeating: "n", count: nameCount), String(repeating: "k", count: keyCount)
            )
            try await cache.namespace(name, of: Int.self).set(key, to: keyCount)

            #expect(try await cache.namespace(name, of: Int.self).get(key) == keyCount)
            #expect(try await cache.get("\(name):\(key)", as: String.self) == "\(keyCount)")
        }
    }

    @Test("Too many tags and wrong options are refused with the reason")
    func refusals() async throws {
        let cluster = try TestCluster(memberCount: 1)

        await #expect(throws: GridCacheError.invalidTags("at most 32 tags are allowed, not 33")) {
            try await cluster.texts(at: 0).set("k", to: "v", tags: (0..<33).map { "\($0)" })
        }
        await #expect(throws: GridCacheError.invalidTags("a tag must have 1 to 1024 bytes, not 0")) {
            try await cluster[0].cache.invalidate(tag: "")
        }
        await #expect(
            throws: GridCacheError.invalidOptions([
                "namespace n: maximumConcurrentLoadCount must be at least 1, not 0"
            ])
        ) {
            try await cluster.texts(at: 0) { $0.maximumConcurrentLoadCount = 0 }.get("k") { "v" }
        }
    }

    @Test(
        "A member of weight 0 that reaches no owner does not acknowledge an invalidation", arguments: [0, 30])
    func isolatedGuest(seconds: Int) async throws {
        var options = [GridCache.Options](repeating: GridCache.Options(), count: 3)
        options[2].weight = 0
        let cluster = try TestCluster(members: options)
        cluster.partition([0, 1], [2])
        cluster.advance(by: .seconds(seconds))

        await #expect(throws: GridCacheError.self) { try await cluster[2].cache.invalidate(tag: "t") }
    }

    @Test("A member of weight 0 serves callers, and comes and goes without moving a slot")
    func guest() async throws {
        var options = [GridCache.Options](repeating: GridCache.Options(), count: 4)
        for index in options.indices {
            (options[index].replicaCount, options[index].weight) = (2, index == 3 ? 0 : 1)
        }
        let cluster = try TestCluster(members: options)
        for key in 0..<20 { #expect(try await cluster.texts(at: 3).get(key) { "v" } == "v") }
        try cluster.settle()
        func slots() -> [[Int]] {
            (0..<3).map { cluster[$0].cache.statistics }.map {
                [$0.ownedSlotCount, $0.syncedSlotCount, $0.entryCount]
            }
        }
        let before = slots()

        cluster[3].leave()
        cluster.advance(by: .seconds(2))
        #expect(slots() == before)
        cluster[3].restart()
        try await cluster[3].cache.waitUntilReady()

        #expect(slots() == before)
        #expect(try await cluster.texts(at: 3).get(keys: Array(0..<20)).count == 20)
        #expect(
            (cluster[3].cache.statistics.ownedSlotCount, cluster[3].cache.statistics.entryCount) == (0, 0))
    }
}

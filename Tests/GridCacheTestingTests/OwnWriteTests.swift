import GridCache
import GridCacheTesting
import Testing

@Suite("A member reads its own writes")
struct OwnWriteTests {
    /// Replication is slow, so that only the primary has a write when it is acknowledged.
    private func cluster(zones: [String]) throws -> TestCluster {
        let members = (0..<7).map { number in
            var options = GridCache.Options()
            options.replicaCount = 5
            options.batchWindow = .milliseconds(200)
            if !zones.isEmpty { options.zone = zones[number % zones.count] }
            return options
        }
        return try TestCluster(members: members, seed: 1)
    }

    @Test("at every level, and with an older floor", arguments: [[], ["north", "south", "west"]])
    func everyRead(zones: [String]) async throws {
        let cluster = try cluster(zones: zones)
        for number in 0..<60 {
            let (cache, key) = (cluster[number % 7].cache, "key-\(number)")
            try await cache.set(key, to: "old", concern: .all)
            let old = try #require(try await cache.entry(key)).version
            try await cache.set(key, to: "first", concern: .one)
            #expect(try await cache.get(key, as: String.self, level: .quorum) == "first")
            try await cache.set(key, to: "second", concern: .one)
            #expect(try await cache.get(key, as: String.self, atLeast: old) == "second")
            try await cache.delete(key, concern: .one)
            #expect(try await cache.get(key, level: .quorum) == nil)
        }
    }

    @Test("and waits for none that has expired or was invalidated", arguments: [false, true])
    func endedWrites(isInvalidated: Bool) async throws {
        let cluster = try cluster(zones: ["north", "south", "west"])
        let texts = cluster.members.map { $0.cache.namespace("texts", of: String.self) }
        for key in 0..<28 {
            try await texts[key % 7].set(
                key, to: "value", expiring: isInvalidated ? nil : .after(.seconds(1)))
        }
        if isInvalidated { try await texts[0].clear() }
        cluster.advance(by: .seconds(7))
        let start = cluster.elapsed

        for key in 0..<28 { #expect(try await texts[key % 7].get(key) == nil) }

        #expect(cluster.elapsed - start < .milliseconds(100))
    }

    @Test("through another member, if a namespace is given their versions")
    func namespaces() async throws {
        let cluster = try cluster(zones: [])
        let texts = cluster.members.map { $0.cache.namespace("texts", of: String.self) }
        for key in 0..<28 {
            let (writer, reader) = (texts[key % 7], texts[(key + 1) % 7])
            try await writer.set(key, to: "old")
            cluster.advance(by: .seconds(1))
            for _ in 0..<3 { #expect(try await reader.get(key) == "old") }

            #expect(try await reader.get(key, atLeast: writer.set(key, to: "new")) == "new")
            #expect(try await reader.get(key, atLeast: writer.set(key, to: "newer")) { "loaded" } == "newer")
            #expect(try await reader.get(key, atLeast: writer.delete(key)) { "loaded" } == "loaded")
        }
    }
}

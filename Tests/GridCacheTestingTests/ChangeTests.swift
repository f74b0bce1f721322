import GridCache
import GridCacheTesting
import Testing

@Suite("Changes and channels", .timeLimit(.minutes(3)))
struct ChangeTests {
    private func take(_ count: Int, of changes: CacheChanges) async throws -> [CacheChange] {
        var taken: [CacheChange] = []
        for try await change in changes.prefix(count) { taken.append(change) }
        return taken
    }

    private func text(_ change: CacheChange) -> String {
        [Array(change.kind.rawValue.utf8), change.key, change.value].compactMap { $0 }.map {
            String(decoding: $0, as: UTF8.self)
        }.joined(separator: " ")
    }

    @Test("A watcher is told of the changes of its prefix, and another member resumes from a token")
    func order() async throws {
        let cluster = try TestCluster.ofFour()
        let changes = try await cluster[0].cache.changes(prefix: "c/", includingValues: true)

        let version = try await cluster[1].cache.set("c/a", to: "1")
        try await cluster[2].cache.set("other", to: "x")
        try await cluster[3].cache.set("c/a", to: "2")
        try await cluster[2].cache.delete("c/a")
        let taken = try await take(3, of: changes)

        #expect(taken.map(text) == ["stored c/a 1", "stored c/a 2", "deleted c/a"])
        #expect(taken[0].version == version)
        let resumed = try await cluster[2].cache.changes(
            prefix: "c/", after: ChangeToken("\(taken[0].token)"))
        #expect(try await take(2, of: resumed).map(text) == ["stored c/a", "deleted c/a"])
    }

    @Test("Expiry and invalidation are events, and a lease is none")
    func removals() async throws {
        let cluster = try TestCluster.ofFour()
        let changes = try await cluster[0].cache.changes(key: "n:k")

        _ = try await cluster.call(Origin(), at: 1).value
        try await cluster[2].cache.invalidate(tag: "t")
        cluster.advance(by: .seconds(3))
        try await cluster[2].cache.set("n:k", to: "v", expiring: .after(.seconds(1)))
        cluster.advance(by: .seconds(4))

        #expect(try await take(4, of: changes).map(\.kind) == [.stored, .invalidated, .stored, .expired])
    }

    @Test(
        "An expiry in the past is a deletion, and a TTL that runs out on the way to the primary is an expiry")
    func pastExpiry() async throws {
        let cluster = try TestCluster.ofFour()
        let changes = try await cluster[0].cache.changes(prefix: "p/")

        for member in 0..<4 {
            try await cluster[member].cache.set("p/k", to: "v")
            try await cluster[member].cache.setExpiry(of: "p/k", to: .after(.zero))
        }
        #expect(
            try await take(8, of: changes).map(\.kind)
                == Array(repeatElement([.stored, .deleted], count: 4).joined()))

        let short = try await cluster[0].cache.changes(prefix: "s/")
        for key in 0..<16 {
            try await cluster[key % 4].cache.set("s/\(key)", to: "v", expiring: .after(.milliseconds(1)))
        }
        cluster.advance(by: .seconds(4))
        try await cluster[0].cache.set("s/last", to: "v")
        var ends: [CacheChange.Kind] = []
        for try await change in short {
            if text(change) == "stored s/last" { break }
            if change.kind != .stored { ends.append(change.kind) }
        }
        #expect(ends == Array(repeating: .expired, count: 16))
    }

    @Test("Through a leave, a crash and a join a watcher sees the last version or a gap")
    func faults() async throws {
        let cluster = try TestCluster.ofFour()
        let changes = try await cluster[0].cache.changes(prefix: "")
        for fault in [{ cluster[1].leave() }, { cluster[2].crash() }, { cluster[1].restart() }] {
            var versions: Set<EntryVersion?> = []
            for key in 0..<10 { versions.insert(try await cluster[0].cache.set("k\(key)", to: "v")) }
            fault()
            cluster.advance(by: .seconds(15))
            let last = try await cluster[0].cache.set("last", to: "v")

            var hasGap = false
            for try await change in changes {
                versions.remove(change.version)
                hasGap = hasGap || change.kind == .gap
                if change.version == last || change.kind == .gap { break }
            }
            #expect(hasGap || versions.isEmpty)
        }
    }

    @Test("A consumer that stays away is told of a gap, and memory stays bounded")
    func slowConsumer() async throws {
        var options = GridCache.Options()
        options.memoryLimitInBytes = 8 << 20
        let cache = try TestCluster(memberCount: 1, options: options)[0].cache
        let changes = try await cache.changes(prefix: "", includingValues: true)

        for number in 0..<200 {
            try await cache.set("k", to: (0..<1_000).map { "\($0 &* 7_919 &+ number)" }.joined())
        }

        #expect(cache.statistics.changeByteCount <= options.memoryLimitInBytes / 32)
        #expect(try await take(1, of: changes).map(\.kind) == [.gap])
    }

    @Test("A message reaches the subscribers of all members")
    func channels() async throws {
        let cluster = try TestCluster.ofFour()
        let streams = [cluster[0].cache.messages(on: "news"), cluster[3].cache.messages(matching: "n*")]

        try cluster[0].cache.publish("elsewhere", to: "weather")
        try cluster[0].cache.publish("hello", to: "news")

        for stream in streams { #expect(await stream.first { _ in true }?.content == Array("hello".utf8)) }
    }
}

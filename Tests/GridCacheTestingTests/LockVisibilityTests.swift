import GridCache
import GridCacheTesting
import Testing

@Suite("What the holder of a lock reads", .timeLimit(.minutes(3)))
struct LockVisibilityTests {
    private let cluster: TestCluster

    /// Replication lags by much more than it takes to pass a lock on, and the clocks differ.
    init() throws {
        cluster = try TestCluster.ofFour { options in
            options.batchWindow = .milliseconds(100)
            options.nearCacheCapacity = 100
        }
        cluster[1].stepClock(by: .milliseconds(200))
        cluster[2].stepClock(by: .milliseconds(-200))
    }

    @Test("No update by get and set is lost", arguments: [WriteConcern.local, .one])
    func increments(concern: WriteConcern) async throws {
        let keys = (0..<6).map { "k\($0)" }

        for turn in 0..<12 {
            let cache = cluster[turn % 4].cache
            let seen = try await cache.withLock("l") { _ in
                let seen = try await cache.get(keys)
                for key in keys { try await cache.set(key, to: [UInt8(turn)], concern: concern) }
                return seen
            }

            #expect(seen == keys.map { _ in turn == 0 ? nil : [UInt8(turn - 1)] })
        }
    }

    @Test("A write that no read precedes replaces that of the previous holder, whose clock was ahead")
    func blindWrites() async throws {
        for key in (0..<12).map({ "k\($0)" }) {
            for member in [1, 2] {
                let cache = cluster[member].cache
                _ = try await cache.withLock(key) { _ in
                    try await cache.set(key, to: "\(member)", concern: .local)
                }
            }

            let cache = cluster[3].cache
            #expect(try await cache.withLock(key) { _ in try await cache.get(key, as: String.self) } == "2")
        }
    }

    @Test(
        "Writes, deletes and invalidations reach the near copies and decoded values of a child task",
        arguments: 1..<4)
    func namespaces(readerAt member: Int) async throws {
        let writer = cluster[0].cache.namespace("n", of: [Int].self)
        let reader = cluster[member].cache.namespace("n", of: [Int].self)
        let keys = Array(0..<12)
        for key in keys { try await writer.set(key, to: [0], tags: ["t\(key % 3)"]) }
        cluster.advance(by: .milliseconds(200))
        for _ in 0..<4 { #expect(try await reader.get(keys: keys).count == 12) }

        try await cluster[0].cache.withLock("l") { [cluster] _ in
            try await cluster[0].cache.invalidate(tag: "t0")
            for key in [1, 4, 7, 10] { try await writer.delete(key) }
            for key in [2, 5, 8, 11] { try await writer.set(key, to: [1]) }
        }
        let seen = try await cluster[member].cache.withLock("l") { _ in
            async let values = reader.get(keys: keys)
            return try await values
        }

        #expect(seen == [2: [1], 5: [1], 8: [1], 11: [1]])
    }

    @Test("A holder sees the writes of one that has not released its lock")
    func unreleased() async throws {
        let keys = (0..<12).map { "k\($0)" }
        let (first, second) = (cluster[0].cache, cluster[3].cache)

        await #expect(throws: CacheLockError.lost(name: "l")) {
            try await first.withLock("l") { _ in
                for key in keys { try await first.set(key, to: [1], concern: .local) }
                try await second.delete("%lock:l")
                let seen = try await second.withLock("l") { _ in try await second.get(keys) }
                #expect(seen == keys.map { _ in [1] })
            }
        }
    }
}

import GridCache
import GridCacheTesting
import Testing

@Suite("What a service needs of namespaces", .timeLimit(.minutes(5)))
struct NamespaceServiceTests {
    @Test(
        "A value that lives shorter than refreshAhead is loaded once for each lifetime",
        arguments: [false, true])
    func shortLifetime(isJittered: Bool) async throws {
        let rig = try ServiceRig()
        let expiry = isJittered ? Expiry.within(.milliseconds(950) ... .seconds(1)) : .after(.seconds(1))
        let texts = rig.cluster[0].cache.namespace(
            "n", of: String.self, expiring: isJittered ? expiry : .after(.seconds(60)),
            options: NamespaceOptions(refreshAhead: .seconds(5)))

        for _ in 0..<100 {
            _ = try await texts.get("k") {
                rig.load("v")
            } storing: { _ in
                EntryOptions(expiring: isJittered ? nil : expiry)
            }
            await texts.waitForLoads()
            rig.cluster.advance(by: .milliseconds(30))
        }

        #expect(rig.loadCount == 4)
    }

    @Test(
        "Increments from all members add up, and the counter belongs to its namespace and tags",
        arguments: [0, 1], [false, true])
    func increment(schemaVersion: Int, isCleared: Bool) async throws {
        let rig = try ServiceRig()
        let counters = rig.cluster.members.map {
            $0.cache.namespace(
                "n", of: Int.self,
                options: NamespaceOptions(timeout: .seconds(9), schemaVersion: schemaVersion))
        }

        for round in 1...8 {
            #expect(
                try await counters[round % 4].increment(
                    "k", by: 2, tags: ["t\(round)"], expiring: .after(.seconds(10 * round))) == 2 * round)
        }
        try await rig.app.invalidate(tag: "t2")
        #expect(try await counters[0].increment("k", by: -20) == -4)
        #expect(try await rig.app.entry("n:k")?.timeToLive.map { $0 <= .seconds(10) } == true)

        if isCleared { try await counters[1].clear() } else { try await rig.app.invalidate(tag: "t1") }
        #expect(try await counters[2].increment("k") == 1)
    }

    @Test("An increment beyond the type's range changes nothing")
    func overflow() async throws {
        let cache = try TestCluster(memberCount: 1)[0].cache
        let (small, large) = (cache.namespace("s", of: UInt8.self), cache.namespace("l", of: Int.self))
        try await small.increment("k", by: .max)
        try await large.increment("k", by: .max)

        await #expect(throws: GridCacheError.integerOverflow) { try await small.increment("k") }
        await #expect(throws: GridCacheError.integerOverflow) { try await large.increment("k") }

        #expect(try await (small.get("k"), large.get("k")) == (.max, .max))
    }

    @Test("Dropped namespaces lose their metrics, and those in use or made for each request keep them")
    func dropped() async throws {
        let cache = try TestCluster(memberCount: 1)[0].cache
        let held = cache.namespace("held", of: Int.self)
        _ = try await held.get(1)

        for tenant in 0..<2_000 {
            _ = try await cache.namespace("tenant \(tenant)", of: Int.self).get(1)
            _ = try await cache.namespace("each request", of: Int.self).get(1)
        }

        let missCounts = cache.statistics.namespaces.map(\.missCount)
        #expect(missCounts.count == 129)
        #expect(missCounts.prefix(2) == [2_000, 1] && held.statistics.missCount == 1)
    }

    @Test("The body of a lock may use the state of its actor")
    func actorState() async throws {
        actor Report {
            var tokens: [Int64] = []

            func build(in cache: GridCache) async throws {
                try await cache.withLock("l") { tokens.append($0) }
            }
        }
        let report = Report()

        try await report.build(in: try TestCluster(memberCount: 1)[0].cache)

        #expect(await report.tokens.count == 1)
    }
}

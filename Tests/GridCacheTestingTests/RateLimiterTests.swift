import GridCache
import GridCacheTesting
import Testing

@Suite("Rate limits", .timeLimit(.minutes(3)))
struct RateLimiterTests {
    private let cluster: TestCluster

    init() throws { cluster = try TestCluster.ofFour() }

    private func limiter(at member: Int, limit: Int = 3, per period: Duration = .seconds(600))
        -> CacheRateLimiter
    {
        cluster[member].cache.rateLimiter("r", limit: limit, per: period)
    }

    private func allowedCount(of count: Int, at member: Int) async throws -> Int {
        var allowed = 0
        for _ in 0..<count where try await limiter(at: member).acquire("k").isAllowed { allowed += 1 }
        return allowed
    }

    @Test(
        "All members share the permits of a key, and a refusal says when there are new ones", arguments: 0..<4
    )
    func window(refusedAt member: Int) async throws {
        var decisions: [CacheRateLimiter.Decision] = []
        for member in 0..<3 {
            decisions.append(try await limiter(at: member, per: .seconds(10)).acquire("k"))
        }
        #expect(decisions.map(\.remaining) == [2, 1, 0])
        #expect(decisions.allSatisfy { $0.isAllowed && $0.retryAfter == .zero })
        cluster.advance(by: .seconds(4))

        let limiter = limiter(at: member, per: .seconds(10))
        let refusal = try await limiter.acquire("k")
        #expect(!refusal.isAllowed && refusal.remaining == 0)
        #expect((.milliseconds(5_900) ... .seconds(6)).contains(refusal.retryAfter))
        cluster.advance(by: refusal.retryAfter - .milliseconds(20))
        #expect(try await !limiter.acquire("k").isAllowed)
        cluster.advance(by: .milliseconds(20))
        #expect(try await limiter.acquire("k").remaining == 2)
    }

    @Test("Contending callers get exactly the limit, and only what they get is counted")
    func contention() async throws {
        let limiters = (0..<4).map { limiter(at: $0, limit: 150) }

        let decisions = try await withThrowingTaskGroup(of: CacheRateLimiter.Decision.self) { group in
            for number in 0..<400 { group.addTask { try await limiters[number % 4].acquire(7) } }
            return try await group.reduce(into: []) { $0.append($1) }
        }

        #expect(decisions.filter(\.isAllowed).map(\.remaining).sorted() == Array(0..<150))
        #expect(try await cluster[0].cache.get("%rate:1:r:7", as: String.self, level: .all) == "150")
    }

    @Test("A request that costs more than is left leaves that to smaller ones")
    func cost() async throws {
        var decisions: [CacheRateLimiter.Decision] = []
        for (member, cost) in [7, 5, 3, 1].enumerated() {
            decisions.append(try await limiter(at: member, limit: 10).acquire("k", cost: cost))
        }

        #expect(decisions.map(\.isAllowed) == [true, false, true, false])
        #expect(decisions.map(\.remaining) == [3, 3, 0, 0])
        cluster.advance(by: .seconds(600))
        #expect(try await limiter(at: 0, limit: 10).acquire("k", cost: 10).isAllowed)
    }

    @Test("Contending callers with mixed costs get every permit")
    func mixedCosts() async throws {
        let limiters = (0..<4).map { limiter(at: $0, limit: 100) }
        #expect(try await limiters[0].acquire("k", cost: 40).isAllowed)

        let granted = try await withThrowingTaskGroup(of: Int.self) { group in
            for number in 0..<120 {
                let (limiter, cost) = (limiters[number / 2 % 4], number % 2 == 0 ? 61 : 1)
                group.addTask { try await limiter.acquire("k", cost: cost).isAllowed ? cost : 0 }
            }
            return try await group.reduce(0, +)
        }

        #expect(granted == 60)
    }

    @Test("Refusals do not use up a limit that is raised later, and a lowered one leaves nothing")
    func changedLimit() async throws {
        #expect(try await allowedCount(of: 20, at: 0) == 3)

        let raised = try await limiter(at: 1, limit: 10).acquire("k", cost: 6)
        let lowered = try await limiter(at: 2, limit: 5).acquire("k")

        #expect(raised.isAllowed && raised.remaining == 1)
        #expect(!lowered.isAllowed && lowered.remaining == 0)
    }

    @Test("A counter that refuses requests stays in a full cache")
    func fullCache() async throws {
        var options = GridCache.Options()
        (options.memoryLimitInBytes, options.compressionThresholdInBytes) = (4 << 20, nil)
        let cache = try TestCluster(memberCount: 1, options: options)[0].cache
        let limiter = cache.rateLimiter("r", limit: 1, per: .seconds(600))
        let value = [UInt8](repeating: 7, count: 8_000)

        var allowedCount = 0
        for number in 0..<2_000 {
            if try await limiter.acquire("k").isAllowed { allowedCount += 1 }
            try await cache.set("\(number)", to: value)
            _ = try await cache.get("\(number)")
        }

        #expect(allowedCount == 1)
    }

    @Test("No two limiters or keys share a counter")
    func distinctKeys() async throws {
        for (name, key) in [("a", "b:c"), ("a:b", "c"), ("a", "b")] {
            let limiter = cluster[0].cache.rateLimiter(name, limit: 1, per: .seconds(60))
            #expect(try await limiter.acquire(key).isAllowed)
        }
    }

    @Test("The count survives the crash of its primary")
    func crash() async throws {
        let primary = cluster.owners(of: "%rate:1:r:k")[0]
        #expect(try await allowedCount(of: 2, at: primary) == 2)
        try cluster.settle()

        cluster[primary].crash()

        #expect(try await allowedCount(of: 5, at: (primary + 1) % 4) == 1)
    }

    @Test("Each side of a partition allows the limit, and one count holds afterwards")
    func partition() async throws {
        cluster.partition([0, 1], [2, 3])
        cluster.advance(by: .seconds(60))

        #expect(try await [allowedCount(of: 5, at: 0), allowedCount(of: 5, at: 2)] == [3, 3])
        cluster.heal()
        try cluster.settle()
        for member in 0..<4 { #expect(try await allowedCount(of: 1, at: member) == 0) }
    }

    @Test("A limit, period or cost out of range is an error, and so is a counter that is none")
    func misuse() async throws {
        let cases: [(CacheRateLimiter, cost: Int, CacheRateLimiterError)] = [
            (limiter(at: 0, limit: 0), 1, .invalidLimit(0)),
            (limiter(at: 0, limit: .max), 1, .invalidLimit(.max)),
            (limiter(at: 0, per: .seconds(-1)), 1, .invalidPeriod(.seconds(-1))),
            (limiter(at: 0), 0, .invalidCost(0, limit: 3)), (limiter(at: 0), 4, .invalidCost(4, limit: 3)),
        ]
        for (limiter, cost, error) in cases {
            await #expect(throws: error) { try await limiter.acquire("k", cost: cost) }
        }
        try await cluster[0].cache.set("%rate:1:r:k", to: "text")
        await #expect(throws: GridCacheError.notAnInteger) { try await limiter(at: 0).acquire("k") }
    }
}

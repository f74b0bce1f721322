import GridCache
import Testing

@Suite("Rate limits between threads and members", .timeLimit(.minutes(3)))
struct ContendedRateLimiterTests {
    @Test("Refused requests take no permits")
    func mixedCosts() async throws {
        let primary = try GridCache(options: quickOptions())
        try await primary.waitUntilReady()
        let guests = try (0..<2).map { _ in
            try GridCache(options: quickOptions { ($0.seeds, $0.weight) = ([primary.address], 0) })
        }
        for guest in guests { try await guest.waitUntilReady() }
        let limiters = guests.map { $0.rateLimiter("r", limit: 100, per: .seconds(3_600)) }
        #expect(try await limiters[0].acquire("k", cost: 20).isAllowed)

        // One request of 60 fits, and leaves room for all 20 requests of 1.
        let costs = (0..<40).map { $0 % 2 == 0 ? 60 : 1 }
        let granted = try await withThrowingTaskGroup(of: Int.self) { group in
            for (number, cost) in costs.enumerated() {
                group.addTask {
                    try await limiters[number / 2 % 2].acquire("k", cost: cost).isAllowed ? cost : 0
                }
            }
            return try await group.reduce(20, +)
        }

        #expect(granted == 100)
        #expect(try await primary.get("%rate:1:r:k", as: String.self) == "\(granted)")
        #expect(try await limiters[1].acquire("k", cost: 21).remaining == 100 - granted)
        let raised = guests[0].rateLimiter("r", limit: 130, per: .seconds(3_600))
        #expect(try await raised.acquire("k", cost: 130 - granted).isAllowed)
        for member in guests + [primary] { await member.shutdown(timeout: .zero) }
    }
}

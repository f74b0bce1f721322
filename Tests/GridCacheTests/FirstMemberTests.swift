import GridCache
import GridTestSupport
import Testing

@Suite("The first member, which has no seeds", .timeLimit(.minutes(1)))
struct FirstMemberTests {
    @Test("After a restart it continues the cluster's counters")
    func restart() async throws {
        let address = try ReservedPort.takeAddress()
        let options = quickOptions { $0.listenAddress = address }
        let first = try GridCache(options: options)
        let second = try GridCache(options: quickOptions { $0.seeds = [address] })
        try await first.waitUntilReady()
        try await second.waitUntilReady()
        _ = try await second.increment("orders", by: 500)
        await first.shutdown()

        let again = try GridCache(options: options)
        try await again.waitUntilReady()

        #expect(again.statistics.liveMemberCount == 2)
        #expect(try await again.increment("orders") == 501)
        await again.shutdown()
        await second.shutdown()
    }
}

import GridCache
import Testing

@Suite("Log events of loads", .timeLimit(.minutes(1)))
struct LoadEventTests {
    private struct Outage: Error {
        let key = "secret"
    }

    @Test("A failed refresh and a value that does not encode are logged, without the text of the error")
    func events() async throws {
        let (events, sink) = AsyncStream.makeStream(of: GridCache.Event.self)
        let cache = try GridCache(options: quickOptions(), logLevel: .warning) { sink.yield($0) }
        try await cache.waitUntilReady()
        let numbers = cache.namespace(
            "n", of: Double.self, options: NamespaceOptions(staleWhileRevalidate: .seconds(600)))
        try await numbers.set("k", to: 1, expiring: .after(.zero))

        #expect(try await numbers.get("k") { () -> Double in throw Outage() } == 1)
        await numbers.waitForLoads()
        #expect(try await numbers.get("l") { Double.infinity } == .infinity)

        sink.finish()
        let logged = await events.reduce(into: []) { $0.append($1) }
        #expect(logged.map(\.name) == ["load.refresh_failed", "load.not_stored"])
        #expect(logged.first?.metadata == ["namespace": "n", "error": "Outage"])
        await cache.shutdown()
    }
}

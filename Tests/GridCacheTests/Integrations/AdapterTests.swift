import GridCache
import Synchronization
import Testing

@Suite("The manual's adapters", .timeLimit(.minutes(1)))
struct AdapterTests {
    private struct Loop: EventLoop {}

    private func member() async throws -> GridCache {
        let cache = try GridCache()
        try await cache.waitUntilReady()
        return cache
    }

    @Test("swift-log gets the events with their level and fields")
    func log() async throws {
        let (lines, sink) = AsyncStream.makeStream(of: (Logger.Level, String, Logger.Metadata?).self)
        let cache = try makeCache(options: GridCache.Options(), logger: Logger { sink.yield(($0, $1, $2)) })

        let ready = try #require(await lines.first { $0.1 == "node.ready" })

        #expect(ready.0 == .info)
        #expect(ready.2 == ["members": .string("1")])
        await cache.shutdown()
    }

    @Test("swift-metrics gets gauges as they are, and each increase of a counter once")
    func metrics() async throws {
        let cache = try await member()
        let (collector, numbers) = (
            GridCache.MetricsCollector(for: cache), cache.namespace("n", of: Int.self)
        )

        for key in 0..<3 {
            _ = try await numbers.get(key) { key }
            report(collector)
        }

        let recorded = recordedMetrics.withLock { $0 }
        #expect(recorded["gridcache_entries"] == 3)
        #expect(recorded["gridcache_namespace_loads_total"] == 3)
        await cache.shutdown()
    }

    @Test("A load is a span under that of its caller, with its error")
    func tracing() async throws {
        struct Outage: Error {}
        let cache = try await member()
        cache.loadHook = LoadTracing()
        let numbers = cache.namespace("n", of: Int.self)

        let spans = try await withSpan("request") { request in
            for _ in 0..<2 { _ = try await numbers.get(1) { 1 } }
            _ = try? await numbers.get(2) { () -> Int in throw Outage() }
            return request.children.withLock { $0 }
        }

        #expect(spans.map(\.name) == ["load n", "load n"])
        #expect(spans.map { span in span.error.withLock { $0 is Outage } } == [false, true])
        #expect(spans.first?.attributes == ["cache.refresh": false, "cache.degraded": false])
        await cache.shutdown()
    }

    @Test("A graceful shutdown ends the member", arguments: [false, true])
    func service(isDriver: Bool) async throws {
        let cache = try await member()
        let service: any Service = isDriver ? GridPersistDriver(cache: cache) : CacheService(cache: cache)
        let (trigger, shutdown) = AsyncStream.makeStream(of: Void.self)
        let running = GracefulShutdown.$trigger.withValue(trigger) { Task { try await service.run() } }
        try await cache.set("key", to: "value")

        shutdown.finish()
        try await running.value

        #expect(throws: GridCacheError.shutDown) { try cache.healthCheck() }
    }

    @Test("Vapor stores, expires and deletes values")
    func vapor() async throws {
        let cache = try await member()
        let vapor: any Vapor.Cache = GridVaporCache(cache: cache, eventLoop: Loop()).for(
            Request(eventLoop: Loop()))

        try await vapor.set("key", to: [1, 2], expiresIn: CacheExpirationTime(seconds: 600)).get()
        #expect(try await vapor.get("key", as: [Int].self).get() == [1, 2])
        #expect(try #require(await cache.entry("key")?.timeToLive) > .seconds(500))
        try await vapor.set("key", to: String?.none).get()
        #expect(try await vapor.get("key", as: [Int].self).get() == nil)
        await cache.shutdown()
    }

    @Test("Hummingbird gets its errors, and a set without an expiry keeps the TTL")
    func hummingbird() async throws {
        let cache = try await member()
        let driver: any PersistDriver = GridPersistDriver(cache: cache)

        try await driver.create(key: "key", value: 1, expires: .seconds(600))
        await #expect(throws: PersistError.duplicate) {
            try await driver.create(key: "key", value: 2, expires: nil)
        }
        try await driver.set(key: "key", value: 3, expires: nil)
        let (object, timeToLive) = try #require(try await driver.getWithTTL(key: "key", as: Int.self))
        #expect(object == 3)
        #expect(try #require(timeToLive) > .seconds(500))
        await #expect(throws: PersistError.invalidConversion) {
            try await driver.get(key: "key", as: String.self)
        }
        try await driver.remove(key: "key")
        #expect(try await driver.get(key: "key", as: Int.self) == nil)
        await cache.shutdown()
    }
}

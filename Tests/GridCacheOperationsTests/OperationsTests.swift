import GridCache
import GridCacheOperations
import GridCacheTesting
import GridCollections
import GridHTTPClient
import Testing

@Suite("Operating an embedded member", .timeLimit(.minutes(2)))
struct OperationsTests {
    @Test(
        "The port serves probes and metrics behind its token, the hook gets the log, and a leave shuts the member down"
    )
    func port() async throws {
        let names = Locked<[String]>([])
        let log = LogHook { event in names.withLock { $0.append(event.name) } }
        var (memberOptions, options) = (GridCache.Options(), OperationsServer.Options())
        (memberOptions.listenAddress, options.listenAddress, options.token) = (
            "127.0.0.1:0", "127.0.0.1:0", "secret"
        )
        let cache = try GridCache(options: memberOptions, log: log)
        try await cache.waitUntilReady()
        let server = try OperationsServer(for: cache, options: options, log: log)
        let serving = Task { try await server.run() }
        func ask(_ method: String, _ path: String, token: String = "secret") async throws -> HTTPCall.Answer {
            try HTTPCall(
                method, "http://\(server.address)\(path)", fields: ["Authorization: Bearer \(token)"]
            ).answer()
        }
        _ = try await cache.namespace("users", of: Int.self).get(1) { 7 }

        #expect(try await ask("GET", "/readyz", token: "none").status == 200)
        #expect(try await ask("GET", "/metrics", token: "none").status == 401)
        let metrics = String(decoding: try await ask("GET", "/metrics").body, as: UTF8.self).split(
            separator: "\n")
        #expect(metrics.contains(#"gridcache_namespace_loads_total{namespace="users"} 1"#))
        #expect(try await ask("PUT", "/v1/leave").status == 204)
        try await serving.value

        #expect(throws: GridCacheError.shutDown) { try cache.healthCheck() }
        #expect(names.withLock { $0.contains("node.ready") })
    }

    @Test("An open port must be asked for")
    func exposure() async throws {
        var (memberOptions, options) = (GridCache.Options(), OperationsServer.Options())
        (memberOptions.listenAddress, options.listenAddress) = ("127.0.0.1:0", "0.0.0.0:0")
        let cache = try GridCache(options: memberOptions)

        let error = #expect(throws: GridCacheError.self) {
            try OperationsServer(for: cache, options: options)
        }

        #expect("\(try #require(error))".contains("set token"))
        await cache.shutdown()
    }

    @Test("The metrics hook gives gauges as they are, and counters as increases")
    func metrics() async throws {
        let cache = try TestCluster(memberCount: 1)[0].cache
        let (hook, numbers) = (MetricsHook(for: cache), cache.namespace("n", of: Int.self))
        func collect() -> [Double] {
            hook.collect().filter {
                ["gridcache_entries", "gridcache_namespace_loads_total"].contains($0.label)
            }.map(\.value)
        }

        for key in 0..<3 { _ = try await numbers.get(key) { 1 } }
        #expect(collect() == [3, 3])
        _ = try await numbers.get(3) { 1 }
        #expect(collect() == [4, 1])
    }
}

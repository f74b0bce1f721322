import Foundation
import GridCache
import GridCacheTesting
import Synchronization
import Testing

@Suite("Decoded values and near copies of a namespace")
struct DecodedValueTests {
    private final class Decodings: Sendable {
        private let total = Atomic(0)

        var count: Int { total.load(ordering: .relaxed) }

        /// A codec that counts, and makes its values from text.
        func codec<Value>(_ make: @escaping @Sendable (String) -> Value) -> CacheCodec<Value> {
            CacheCodec(encode: { Array("\($0)".utf8) }) { [self] bytes in
                total.add(1, ordering: .relaxed)
                return make(String(decoding: bytes, as: UTF8.self))
            }
        }
    }

    private final class Instance: Sendable {}

    private struct Holder<Content: Sendable>: Sendable {
        var content: Content
    }

    private enum Shape: Sendable {
        case named(String)
        case shared(Instance)
        indirect case nested(Shape)
    }

    private let decodings = Decodings()

    private func warm<Value>(_ namespace: CacheNamespace<Value>, in cluster: TestCluster) async throws {
        for _ in 0..<3 {
            _ = try await namespace.get("k")
            cluster.advance(by: .milliseconds(20))
        }
    }

    /// Whether a hit of such a value is served without decoding.
    private func isKept<Value: Sendable>(
        _ value: Value, _ sharing: DecodedValueSharing = .unlessClasses, in cluster: TestCluster
    ) async throws -> Bool {
        var options = NamespaceOptions()
        options.decodedValues = sharing
        let values = cluster[0].cache.namespace("n", codec: decodings.codec { _ in value }, options: options)
        try await values.set("k", to: value)
        try await warm(values, in: cluster)
        let before = decodings.count
        #expect(try await values.get("k") != nil)
        return decodings.count == before
    }

    @Test("With default options a hot value is neither fetched nor decoded at any member, minutes later")
    func hotValue() async throws {
        let cluster = try TestCluster.ofFour()
        let texts = (0..<4).map { cluster[$0].cache.namespace("n", codec: decodings.codec { $0 }) }
        try await texts[0].set("k", to: "v")
        for namespace in texts { try await warm(namespace, in: cluster) }
        cluster.advance(by: .seconds(120))
        let (count, time) = (decodings.count, cluster.elapsed)

        for namespace in texts { #expect(try await namespace.get("k") { "loaded" } == "v") }

        #expect(decodings.count == count && cluster.elapsed == time)
        #expect(cluster.members.count { $0.cache.statistics.nearHitCount > 0 } == 2)
    }

    @Test(
        "Every kind of change ends a decoded value: at its member at once, at others after the replication delay"
    )
    func changes() async throws {
        let cluster = try TestCluster.ofFour()
        let texts = (0..<4).map { cluster[$0].cache.namespace("n", codec: decodings.codec { $0 }) }
        let changes: [(String?, (Int) async throws -> Void)] = [
            ("new", { try await texts[$0].set("k", to: "new") }),
            ("old!", { try await texts[$0].update("k") { ($0 ?? "") + "!" } }),
            ("raw", { try await cluster[$0].cache.set("n:k", to: "raw") }),
            (nil, { try await texts[$0].delete("k") }),
            (nil, { try await texts[$0].clear() }),
            (nil, { try await cluster[$0].cache.invalidate(tag: "t") }),
        ]
        for member in 0..<4 {
            for (expected, change) in changes {
                try await texts[0].set("k", to: "old", tags: ["t"])
                for namespace in texts { try await warm(namespace, in: cluster) }

                try await change(member)

                #expect(try await texts[member].get("k") == expected)
                cluster.advance(by: .milliseconds(20))
                for namespace in texts { #expect(try await namespace.get("k") == expected) }
            }
        }
    }

    @Test("A caller whose load fails decodes the stale value that it gets once")
    func staleValue() async throws {
        let cluster = try TestCluster.ofFour()
        var options = NamespaceOptions()
        options.staleIfError = .seconds(60)
        let texts = cluster[0].cache.namespace("n", codec: decodings.codec { $0 }, options: options)
        try await texts.set("k", to: "old", expiring: .after(.seconds(1)))
        cluster.advance(by: .seconds(2))

        let value = try await texts.get("k") { () -> String in throw Origin.Outage() }

        #expect(value == "old" && decodings.count == 1)
    }

    @Test("A decoded value ends with its TTL")
    func expiry() async throws {
        let cluster = try TestCluster.ofFour()
        let texts = (0..<4).map { cluster[$0].cache.namespace("n", codec: decodings.codec { $0 }) }
        try await texts[0].set("k", to: "v", expiring: .after(.seconds(5)))
        for namespace in texts { try await warm(namespace, in: cluster) }

        cluster.advance(by: .seconds(5))

        for namespace in texts { #expect(try await namespace.get("k") == nil) }
    }

    @Test("A member that is cut off serves its near copy for one second at most, and none after its shutdown")
    func partition() async throws {
        let cluster = try TestCluster.ofFour()
        let owners = cluster.owners(of: "n:k")
        let others = (0..<4).filter { !owners.contains($0) }
        try await cluster.texts(at: 0).set("k", to: "v")
        for member in others { try await warm(cluster.texts(at: member), in: cluster) }

        cluster.partition([others[0]], owners + [others[1]])
        #expect(try await cluster.texts(at: others[0]).get("k") == "v")
        cluster.advance(by: .seconds(1))
        await #expect(throws: GridCacheError.self) { try await cluster.texts(at: others[0]).get("k") }

        let leaver = cluster.texts(at: others[1])
        await cluster[others[1]].cache.shutdown()
        await #expect(throws: GridCacheError.shutDown) { try await leaver.get("k") }
    }

    @Test("Handles of different types and codecs never get each other's values")
    func decoders() async throws {
        let cluster = try TestCluster(memberCount: 1)
        let cache = cluster[0].cache
        try await cache.set("n:k", to: "[1]")

        for _ in 0..<3 {
            #expect(try await cache.namespace("n", of: [Int].self).get("k") == [1])
            #expect(try await cache.namespace("n", of: [Double].self).get("k") == [1.0])
            #expect(try await cache.namespace("n", codec: decodings.codec { [$0.count] }).get("k") == [3])
        }
    }

    @Test("Instances of classes are shared only on request, wherever they lie in a value")
    func classes() async throws {
        let (cluster, instance) = (try TestCluster(memberCount: 1), Instance())
        let closure: @Sendable () -> Void = {}

        #expect(try await !isKept(instance, in: cluster))
        #expect(try await !isKept(Holder(content: ["a": [Holder(content: Optional(instance))]]), in: cluster))
        #expect(try await !isKept(Holder<any Sendable>(content: instance), in: cluster))
        #expect(try await !isKept(Shape.nested(.shared(instance)), in: cluster))
        #expect(try await !isKept(Holder(content: closure), in: cluster))
        #expect(try await isKept(Holder<any Sendable>(content: ["a"]), in: cluster))
        #expect(try await isKept(instance, .always, in: cluster))
        #expect(try await isKept(Shape.nested(.named("a")), in: cluster))
        #expect(try await isKept(Holder(content: ["a": [Holder<Instance?>(content: nil)]]), in: cluster))
        let common = (Date(), UUID(), Data([1]), URL(string: "a:b"), Decimal(1), Set(["a"]), Duration.zero)
        #expect(try await isKept(Holder(content: common), in: cluster))
    }

    @Test("Decoded values and the near cache can be switched off")
    func switches() async throws {
        #expect(try await !isKept("v", .never, in: try TestCluster(memberCount: 1)))
        let cluster = try TestCluster.ofFour { ($0.decodedValueLimitInBytes, $0.nearCacheCapacity) = (0, 0) }
        #expect(try await !isKept("v", in: cluster))
        for member in 0..<4 { try await warm(cluster.texts(at: member), in: cluster) }

        #expect(cluster.members.allSatisfy { $0.cache.statistics.nearCacheByteCount == 0 })
    }

    @Test("Decoded values and near copies stay within their limits")
    func limits() async throws {
        let cluster = try TestCluster.ofFour {
            ($0.decodedValueLimitInBytes, $0.nearCacheLimitInBytes) = (40_000, 20_000)
        }
        let lists = cluster[0].cache.namespace("n", of: [Int].self)
        for key in 0..<600 {
            for _ in 0..<4 { #expect(try await lists.get(key) { [key] } == [key]) }
        }

        let statistics = cluster[0].cache.statistics
        #expect((30_000...40_000).contains(statistics.decodedValueByteCount))
        #expect((15_000...20_000).contains(statistics.nearCacheByteCount))
    }

    @Test("A value that takes much more memory than its encoding counts with that memory")
    func sparseValues() async throws {
        struct Sparse: Codable, Sendable {
            var first, second, third, fourth, fifth, sixth: String?
        }
        let cluster = try TestCluster(memberCount: 1)
        let lists = cluster[0].cache.namespace("lists", of: [Sparse].self)
        let maps = cluster[0].cache.namespace("maps", of: [[String: Int]].self)

        for _ in 0..<2 { _ = try await lists.get(1) { Array(repeating: Sparse(), count: 100) } }
        let listByteCount = cluster[0].cache.statistics.decodedValueByteCount
        for _ in 0..<2 { _ = try await maps.get(1) { Array(repeating: ["a": 1], count: 100) } }

        #expect((9_600...20_000).contains(listByteCount))
        #expect((10_000...20_000).contains(cluster[0].cache.statistics.decodedValueByteCount - listByteCount))
    }
}

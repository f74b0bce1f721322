import GridCache
import GridCacheTesting
import Testing

@Suite("Storing in a namespace unless there is a value", .timeLimit(.minutes(3)))
struct SetIfAbsentTests {
    @Test("Of callers at all members the first one stores its value")
    func once() async throws {
        let cluster = try TestCluster.ofFour()

        var areStored: [Bool] = []
        for member in 0..<4 {
            areStored.append(try await cluster.texts(at: member).setIfAbsent(7, to: "\(member)") != nil)
        }

        #expect(areStored == [true, false, false, false])
        #expect(try await cluster[3].cache.get("n:7", as: String.self, level: .all) == "0")
    }

    @Test("The value ends with its tag, its namespace or its expiry, and is absent then", arguments: 0..<4)
    func ends(member: Int) async throws {
        let cluster = try TestCluster.ofFour()
        let texts = cluster.texts(at: member)

        #expect(try await texts.setIfAbsent("k", to: "1", tags: ["t"]) != nil)
        try await cluster[0].cache.invalidate(tag: "t")
        #expect(try await texts.setIfAbsent("k", to: "2", tags: ["t"]) != nil)
        #expect(try await texts.get("k") == "2")
        try await texts.clear()
        #expect(try await texts.setIfAbsent("k", to: "3", expiring: .after(.seconds(1))) != nil)
        cluster.advance(by: .seconds(2))
        #expect(try await texts.setIfAbsent("k", to: "4") != nil)
        cluster.advance(by: .seconds(59))
        #expect(try await texts.get("k") == "4")
        cluster.advance(by: .seconds(2))
        #expect(try await texts.get("k") == nil)
    }

    @Test("A lease is no value, and its load is discarded", arguments: 0..<4)
    func lease(member: Int) async throws {
        let (cluster, origin) = (try TestCluster.ofFour(), Origin(isHolding: true))
        let load = cluster.call(origin, at: 0)
        await origin.waitForCall()

        #expect(try await cluster.texts(at: member).setIfAbsent("k", to: "stored") != nil)
        await origin.release()
        _ = try await load.value

        #expect(try await cluster[0].cache.get("n:k", as: String.self, level: .all) == "stored")
    }

    @Test("A cached absence and a stale value are no values", arguments: 0..<4)
    func keptEntries(member: Int) async throws {
        let cluster = try TestCluster.ofFour()
        let texts = cluster.texts(at: member) {
            ($0.negativeTimeToLive, $0.staleIfError) = (.seconds(600), .seconds(600))
        }
        #expect(try await texts.get("absent") { String?.none } == nil)
        try await texts.setIfAbsent("stale", to: "old")
        cluster.advance(by: .seconds(61))
        #expect(try await texts.get("stale") { () -> String in throw Origin.Outage() } == "old")

        for key in ["absent", "stale"] {
            #expect(try await texts.setIfAbsent(key, to: "new") != nil)
            #expect(try await texts.get(key) == "new")
        }
    }
}

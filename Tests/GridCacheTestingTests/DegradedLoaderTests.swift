import GridCache
import GridCacheTesting
import Testing

@Suite("Loaders while the cluster cannot answer", .timeLimit(.minutes(5)))
struct DegradedLoaderTests {
    @Test(
        "Callers get the loader's value within their timeout, and few loads run", arguments: [300, 30_000],
        [false, true])
    func silentOwners(timeout: Int, isCrashed: Bool) async throws {
        let rig = try ServiceRig()
        let texts = rig.texts { $0.timeout = .milliseconds(timeout) }
        if isCrashed {
            for member in 0..<3 { rig.cluster[member].crash() }
        } else {
            rig.pauseOwners(for: .seconds(60))
        }
        var waits: [Duration] = []

        for round in 0..<140 {
            let (result, time) = await rig.timed { try await texts.get("k\(round % 2)") { rig.load("v") } }
            #expect(try result.get() == "v")
            waits.append(time)
            rig.cluster.advance(by: .milliseconds(100))
        }

        #expect(
            waits.allSatisfy { $0 <= .milliseconds(min(timeout / 2, 510)) },
            "half of the timeout, or one read")
        // One wait for each member that is the primary of one of the keys, as the others are declared dead.
        #expect(waits.count { $0 > .zero } <= 3)
        #expect(rig.loadCount <= 8)
        #expect(texts.statistics.fallbackHitCount == UInt64(140 - rig.loadCount))
    }

    @Test("The health check and a metric show the state, and the kept results go when the cluster answers")
    func recovery() async throws {
        let rig = try ServiceRig()
        let (texts, collector) = (rig.texts(), GridCache.MetricsCollector(for: rig.app))
        func gauge() -> Double? {
            collector.collect().first { $0.label == "gridcache_loaders_degraded" }?.value
        }
        try await rig.cluster.texts(at: 0).set("k", to: "cluster")
        rig.pauseOwners(for: .seconds(1))

        #expect(try await texts.get("k") { "origin" } == "origin")
        let primary = rig.cluster[rig.cluster.owners(of: "n:k")[0]].name
        #expect(throws: GridCacheError.degraded(silentMembers: [primary])) {
            try rig.app.healthCheck(failingWhenDegraded: true)
        }
        try rig.app.healthCheck()
        #expect(gauge() == 1)

        rig.cluster.advance(by: .milliseconds(700))
        #expect(try await texts.get("k") { "again" } == "cluster")
        try rig.app.healthCheck(failingWhenDegraded: true)
        #expect(gauge() == 0)

        try await rig.cluster.texts(at: 0).delete("k")
        rig.cluster.advance(by: .milliseconds(50))
        rig.pauseOwners(for: .seconds(1))
        #expect(try await texts.get("k") { "later" } == "later")
    }

    @Test(
        "A kept result ends with its time, and with any change that this process attempts", arguments: 0..<9)
    func endings(way: Int) async throws {
        let rig = try ServiceRig()
        let texts = rig.texts {
            ($0.timeout, $0.fallbackTimeToLive) = (.milliseconds(100), .seconds(way == 0 ? 0 : 2))
        }
        rig.pauseOwners(for: .seconds(60))
        func get(_ value: String) async throws -> String {
            try await texts.get("k", tags: ["t"]) {
                value
            } storing: { _ in
                EntryOptions(tags: ["u"], expiring: .after(.seconds(way == 1 ? 1 : 60)))
            }
        }
        _ = try await get("first")
        if way != 0 { #expect(try await get("early") == "first") }

        switch way {
        case 0: break
        case 1: rig.cluster.advance(by: .seconds(1))
        case 2: rig.cluster.advance(by: .seconds(2))
        case 3: _ = try? await texts.delete("k")
        case 4: _ = try? await texts.set("k", to: "written")
        case 5: try? await texts.clear()
        case 8: _ = try? await texts.update("k") { $0 }
        default:
            _ = await rig.error(cancellingAfter: .zero) {
                try await rig.app.invalidate(tag: way == 6 ? "t" : "u")
            }
        }

        #expect(try await get("second") == "second")
    }

    @Test("One silent member degrades only its own keys, until a stand-in answers")
    func oneSilentMember() async throws {
        let rig = try ServiceRig()
        let texts = rig.texts { $0.timeout = .milliseconds(300) }
        let keys = try [true, false].map { isAtFirst in
            try #require((0..<100).first { (rig.cluster.owners(of: "n:\($0)")[0] == 0) == isAtFirst })
        }
        // Until its slots are confirmed, a primary asks the other owners before a change.
        rig.cluster.advance(by: .seconds(30))
        rig.cluster[0].pause(for: .seconds(3))

        for key in keys {
            let (result, time) = await rig.timed { try await texts.get(key) { "v" } }
            #expect(try result.get() == "v" && time < .milliseconds(300))
        }

        #expect(texts.statistics.storeFailureCount == 1)
        #expect(rig.app.statistics.isDegraded)
        rig.cluster.advance(by: .seconds(1.5))
        #expect(!rig.app.statistics.isDegraded)
    }

    @Test(
        "A caller gets its value in time when the cluster falls silent during the load, and the value is stored later"
    )
    func silentAtStore() async throws {
        let rig = try ServiceRig()
        let texts = rig.texts { $0.timeout = .milliseconds(300) }

        let (result, time) = await rig.timed {
            try await texts.get("k") {
                rig.cluster.partition([3], [0, 1, 2])
                return "v"
            }
        }
        rig.cluster.heal(after: .milliseconds(1_300))
        rig.cluster.advance(by: .seconds(3))

        #expect(try result.get() == "v" && time < .milliseconds(300))
        #expect(try await rig.cluster.texts(at: 0).get("k") == "v")
    }

    @Test(
        "Callers that wait for a load get its result when the cluster falls silent, unless this process has deleted the key",
        arguments: [false, true])
    func waitersAtStore(isDeleted: Bool) async throws {
        let rig = try LoadingRig { $0.timeout = .seconds(2) }
        let key = try #require(
            (0..<100).map { "k\($0)" }.first { !rig.cluster.owners(of: "n:\($0)").contains(0) })
        let first = rig.call(key, loading: "first", in: .milliseconds(500))
        await rig.pass(.milliseconds(100))
        let second = rig.call(key, loading: "second", in: isDeleted ? .zero : .seconds(1))
        await rig.pass(.milliseconds(100))

        rig.cluster.partition([0], [1, 2, 3])
        if isDeleted {
            _ = try? await rig.cluster.texts(at: 0) { $0.timeout = .milliseconds(10) }.delete(key)
        }

        #expect(
            await rig.outcomes(of: [first, second]).map(\.value) == ["first", isDeleted ? "second" : "first"])
    }
}

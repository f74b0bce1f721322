import GridCacheTesting
import GridNode
import GridStore
import Testing

@testable import GridCache

@Suite("Thousands of invalidations", .timeLimit(.minutes(3)))
struct ManyInvalidationTests {
    private func fill(_ cache: GridCache, _ name: String) async throws {
        for number in 0..<40 {
            try await cache.namespace("\(name) \(number)", of: Int.self, expiring: .never).set(
                "k", to: number)
        }
    }

    private func filledCount(_ cache: GridCache, _ name: String) async throws -> Int {
        var count = 0
        for number in 0..<40
        where try await cache.namespace("\(name) \(number)", of: Int.self).get("k") != nil {
            count += 1
        }
        return count
    }

    /// Clears the namespaces `cleared 0` to `cleared 4999`, a thousand in each call.
    private func clear(at cache: GridCache) async throws {
        for start in stride(from: 0, to: 5_000, by: 1_000) {
            try await cache.invalidate(
                (start..<start + 1_000).map { "cleared \($0)".withCacheBytes { TagID(namespace: $0) } })
        }
    }

    private func fenceCounts(in cluster: TestCluster) -> [Int] {
        cluster.members.map(\.cache.replica.tags.fences.count)
    }

    @Test(
        "Other namespaces keep their values, and the fences go without a value coming back",
        arguments: [1, 3])
    func collection(memberCount: Int) async throws {
        var options = GridCache.Options()
        (options.replicaCount, options.virtualNodeCount) = (2, 16)
        let cluster = try TestCluster(memberCount: memberCount, options: options)
        try await fill(cluster[0].cache, "kept")
        try await fill(cluster[0].cache, "cleared")

        try await clear(at: cluster[0].cache)
        #expect(try await filledCount(cluster[0].cache, "kept") == 40)
        cluster.advance(by: .seconds(90))

        #expect(fenceCounts(in: cluster).allSatisfy { $0 < 1_000 })
        for member in cluster.members {
            #expect(try await filledCount(member.cache, "kept") == 40)
            #expect(try await filledCount(member.cache, "cleared") == 0)
            #expect(member.cache.statistics.forgottenInvalidationCount == 0)
        }
    }

    @Test(
        "A member that restarts gets the values of other namespaces, and no cleared one", arguments: [0, 90])
    func restart(afterSeconds seconds: Int) async throws {
        let cluster = try TestCluster.ofFour()
        try await fill(cluster[0].cache, "kept")
        try await fill(cluster[0].cache, "cleared")
        try await clear(at: cluster[0].cache)
        cluster.advance(by: .seconds(seconds))

        cluster[2].crash()
        cluster[2].restart(after: .seconds(1))
        cluster.advance(by: .seconds(2))
        try cluster.settle()

        #expect(try await filledCount(cluster[2].cache, "kept") == 40)
        #expect(try await filledCount(cluster[2].cache, "cleared") == 0)
    }

    @Test("The fences stay while a member is missing, and its values do not come back with it")
    func missingMember() async throws {
        let cluster = try TestCluster.ofFour()
        try await fill(cluster[0].cache, "kept")
        try await fill(cluster[0].cache, "cleared")
        cluster.partition([0, 1, 2], [3])
        cluster.advance(by: .seconds(60))

        try await clear(at: cluster[0].cache)
        cluster.advance(by: .seconds(90))
        #expect(fenceCounts(in: cluster) == [5_000, 5_000, 5_000, 0])
        cluster.heal()
        cluster.advance(by: .seconds(240))

        #expect(fenceCounts(in: cluster).allSatisfy { $0 < 1_000 })
        for member in cluster.members {
            #expect(try await filledCount(member.cache, "kept") == 40)
            #expect(try await filledCount(member.cache, "cleared") == 0)
        }
    }

    @Test("A long load is stored unless its own tag was invalidated", arguments: [false, true])
    func longLoad(isInvalidated: Bool) async throws {
        let rig = try LoadingRig { ($0.timeout, $0.leaseDuration) = (.seconds(600), .seconds(300)) }
        let (cluster, origin) = (rig.cluster, Origin(isHolding: true))
        // A simulated member sweeps, and so collects, only while it has entries.
        try await fill(cluster[0].cache, "kept")
        let texts = rig.texts()
        let call = Task {
            try await texts.get("k") {
                try await origin.load()
            } storing: { _ in
                EntryOptions(tags: ["chosen"])
            }
        }
        await origin.waitForCall()

        if isInvalidated { try await cluster[1].cache.invalidate(tag: "chosen") }
        try await clear(at: cluster[1].cache)
        cluster.advance(by: .seconds(90))
        await origin.release()

        #expect(try await call.value == "first")
        #expect(try await texts.get("k") == (isInvalidated ? nil : "first"))
        cluster.advance(by: .seconds(10))
        #expect(fenceCounts(in: cluster).allSatisfy { $0 < 1_000 })
    }
}

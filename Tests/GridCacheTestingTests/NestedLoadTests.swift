import GridCacheTesting
import Testing

@testable import GridCache

@Suite("Loaders that ask the cache", .timeLimit(.minutes(5)))
struct NestedLoadTests {
    @Test("A loader that asks for its own key fails at once", arguments: LoadingRig.Shape.all, [1, 3])
    func cycle(shape: LoadingRig.Shape, length: Int) async throws {
        let rig = try LoadingRig(shape)
        @Sendable func get(_ step: Int) async throws -> String {
            try await rig.get("k\(step % length)") { try await get(step + 1) }
        }

        let outcome = await rig.outcome(of: rig.begin { try await get(0) })

        #expect(outcome.error as? GridCacheError == .recursiveLoad(key: "n:k0"))
        #expect(outcome.wait < .seconds(1))
        #expect(rig.loadCount(of: "k0") == 1)
    }

    @Test("Two loads of a member that ask for each other's key fail at once", arguments: [false, true])
    func crossedLoads(isBulk: Bool) async throws {
        let rig = try LoadingRig(LoadingRig.Shape(isBulk: isBulk))
        @Sendable func get(_ step: Int) async throws -> String {
            try await rig.get("k\(step % 2)") {
                _ = try await rig.answer("", after: .milliseconds(200))
                return try await get(step + 1)
            }
        }

        let outcomes = await rig.outcomes(of: [0, 1].map { step in rig.begin { try await get(step) } })

        #expect(outcomes.count { "\($0.error as Any)".contains("waits for itself") } == 2)
        #expect(try #require(outcomes.map(\.wait).max()) < .seconds(2))
    }

    @Test("Loaders that ask for other keys do not stall under a load limit", arguments: LoadingRig.Shape.all)
    func nestedUnderLimit(shape: LoadingRig.Shape) async throws {
        let rig = try LoadingRig(shape) { $0.maximumConcurrentLoadCount = 1 }
        let origin = Origin()
        let calls = (0..<8).map { caller in
            rig.begin {
                try await rig.get("outer\(caller)", by: caller) {
                    _ = try await rig.get("inner\(caller / 4)", by: caller) {
                        try await rig.answer("inner", after: .milliseconds(100))
                    }
                    return try await origin.load()
                }
            }
        }
        let direct = rig.call("inner0", loading: "inner", in: .milliseconds(100))

        let outcomes = await rig.outcomes(of: calls + [direct])

        #expect(outcomes.map(\.value) == Array(repeating: "first", count: 8) + ["inner"])
        #expect(try #require(outcomes.map(\.wait).max()) < .seconds(3))
    }

    @Test("A loader that has waited for another key counts against the limit again")
    func permitIsRetaken() async throws {
        let rig = try LoadingRig { $0.maximumConcurrentLoadCount = 1 }
        let calls = (0..<4).map { caller in
            rig.begin {
                try await rig.get("outer\(caller)") {
                    _ = try await rig.get { try await rig.answer("inner", after: .seconds(1)) }
                    return try await rig.answer("outer", after: .seconds(1))
                }
            }
        }

        let outcomes = await rig.outcomes(of: calls)

        #expect(outcomes.count { $0.value == "outer" } == 4)
        #expect(try #require(outcomes.map(\.wait).max()) >= .seconds(5))
    }

    @Test("A shutdown ends the loads and the waits of its member", arguments: [false, true])
    func shutdown(isBulk: Bool) async throws {
        let rig = try LoadingRig(LoadingRig.Shape(isBulk: isBulk)) { $0.staleWhileRevalidate = .seconds(60) }
        try await rig.set("old", for: .seconds(1))
        await rig.pass(.seconds(2))
        _ = await rig.outcome(of: rig.call(loading: "refreshed", in: .seconds(20)))
        let calls = (0..<5).map { _ in rig.call("other", loading: "loaded", in: .seconds(20)) }
        await rig.pass(.seconds(1))

        await rig.cluster[0].cache.shutdown()
        await rig.pass()

        let statistics = rig.texts().statistics
        #expect(statistics.loadCount >= 2 && statistics.loadFailureCount == statistics.loadCount)
        #expect(
            await rig.outcomes(of: calls).map { $0.error as? GridCacheError }
                == Array(repeating: .shutDown, count: 5))
        await rig.pass(.seconds(30))
        #expect(rig.texts().statistics.loadCount == statistics.loadCount)
    }
}

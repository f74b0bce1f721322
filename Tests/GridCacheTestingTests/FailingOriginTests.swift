import GridCacheTesting
import Synchronization
import Testing

@testable import GridCache

@Suite("Loading from a failing origin", .timeLimit(.minutes(5)))
struct FailingOriginTests {
    private static let delay = Duration.milliseconds(500)

    @Test("After three failures all waiters fail at once", arguments: LoadingRig.Shape.all)
    func boundedRetries(shape: LoadingRig.Shape) async throws {
        let rig = try LoadingRig(shape)

        let outcomes = await rig.outcomes(
            of: (0..<100).map { rig.call(by: $0, loading: "outage", in: Self.delay) })

        #expect(max(rig.loadCount(), rig.loadCount(of: "k+")) == 3)
        #expect(outcomes.count { $0.error == nil } == 0)
        #expect(try #require(outcomes.map(\.wait).max()) < .seconds(3))
    }

    @Test(
        "A failing key is loaded at growing intervals, until a load succeeds", arguments: LoadingRig.Shape.all
    )
    func backoff(shape: LoadingRig.Shape) async throws {
        let rig = try LoadingRig(shape)
        func call(by caller: Int, loading value: String) async -> LoadingRig.Outcome {
            await rig.outcome(of: rig.call(by: caller, loading: value, in: .zero))
        }
        for _ in 0..<3 { #expect(await call(by: 0, loading: "outage").error is Origin.Outage) }

        for (failureCount, seconds) in zip(3..., [1, 2, 4, 8, 8]) {
            await rig.pass(.seconds(seconds) - .milliseconds(500))
            #expect(await call(by: 0, loading: "early").error is Origin.Outage)
            #expect(await call(by: 1, loading: "early").error != nil)
            #expect(rig.loadCount() == failureCount)
            await rig.pass(.milliseconds(600))
            #expect(await call(by: 0, loading: "outage").error is Origin.Outage)
        }
        await rig.pass(.seconds(8))
        #expect(await call(by: 1, loading: "back").value == "back")
    }

    @Test(
        "Another member learns of the backoff, and a change ends it", arguments: ["delete", "tag", "clear"])
    func endOfBackoff(change: String) async throws {
        let rig = try LoadingRig(LoadingRig.Shape(memberCount: 4)) { $0.failureBackoff = .seconds(20) }
        for _ in 0..<3 { _ = await rig.outcome(of: rig.call(tags: ["t"], loading: "outage", in: .zero)) }
        let refused = await rig.outcome(of: rig.call(by: 1, loading: "early", in: .zero))
        guard case .loadFailed(let key, let time) = refused.error as? GridCacheError else {
            throw refused.error ?? Origin.Outage()
        }
        #expect(key == "n:k" && time > .seconds(19) && time <= .seconds(20))

        switch change {
        case "delete": try await rig.texts().delete("k")
        case "tag": try await rig.cluster[2].cache.invalidate(tag: "t")
        default: try await rig.texts().clear()
        }

        #expect(await rig.outcome(of: rig.call(by: 1, loading: "back", in: .zero)).value == "back")
    }

    @Test("Without a backoff every caller that arrives after a failure loads")
    func noBackoff() async throws {
        let rig = try LoadingRig { $0.failureBackoff = .zero }

        for _ in 0..<6 { _ = await rig.outcome(of: rig.call(loading: "outage", in: .zero)) }

        #expect(rig.loadCount() == 6)
    }

    @Test("Once a load has failed, a stale value is served without waiting", arguments: LoadingRig.Shape.all)
    func staleWithoutWaiting(shape: LoadingRig.Shape) async throws {
        let rig = try LoadingRig(shape) { $0.staleIfError = .seconds(600) }
        try await rig.set("old", for: .seconds(1))
        await rig.pass(.seconds(2))

        let crowd = await rig.outcomes(
            of: (0..<100).map { rig.call(by: $0, loading: "outage", in: .seconds(2)) })
        #expect(crowd.count { $0.value != "old" } == 0)
        #expect(try #require(crowd.map(\.wait).max()) < .seconds(4))
        for caller in 0..<30 {
            let later = await rig.outcome(of: rig.call(by: caller, loading: "outage", in: .seconds(2)))
            #expect(later.value == "old" && later.wait < Self.delay)
            await rig.pass(.milliseconds(500))
        }
        #expect(rig.loadCount() <= 6)

        await rig.pass(.seconds(10))
        #expect(await rig.outcome(of: rig.call(loading: "new", in: .zero)).value == "old")
        await rig.pass(.seconds(1))
        #expect(try await rig.texts(of: 1).get("k") == "new")
    }

    @Test("Failing refreshes back off, and the value stays", arguments: LoadingRig.Shape.all)
    func failingRefresh(shape: LoadingRig.Shape) async throws {
        let rig = try LoadingRig(shape) { $0.refreshAhead = .seconds(50) }
        try await rig.set("old")
        await rig.pass(.seconds(11))

        for caller in 0..<50 {
            #expect(await rig.outcome(of: rig.call(by: caller, loading: "outage", in: .zero)).value == "old")
            await rig.pass(.milliseconds(100))
        }

        // Three at once, and one each after one and two seconds.
        #expect(rig.loadCount() == 5)
    }

    @Test("Without a cluster the waiters of a process fail after three loads", arguments: [false, true])
    func unleasedFailures(isBulk: Bool) async throws {
        let rig = try LoadingRig(LoadingRig.Shape(isBulk: isBulk))
        await rig.cluster[0].cache.shutdown()

        let outcomes = await rig.outcomes(
            of: (0..<100).map { _ in rig.call(loading: "outage", in: Self.delay) })

        #expect(rig.loadCount() == 3)
        #expect(outcomes.count { $0.error is Origin.Outage } == 100)
    }

    @Test("A bulk caller behind a failed bulk load calls its loader once", arguments: [1, 4])
    func bulkBehindFailure(memberCount: Int) async throws {
        let (rig, keys) = (try LoadingRig(LoadingRig.Shape(memberCount: memberCount)), Array(0..<200))
        let batchSizes = Mutex<[Int]>([])
        let first = rig.begin {
            let values = try await rig.texts().get(keys: keys) { _ in
                [0: try await rig.answer("outage", after: .seconds(2))]
            }
            return "\(values.count)"
        }
        await rig.pass()
        let second = rig.begin {
            let values = try await rig.texts(of: 1).get(keys: keys) { missing in
                batchSizes.withLock { $0.append(missing.count) }
                return Dictionary(uniqueKeysWithValues: missing.map { ($0, "loaded") })
            }
            return "\(values.count)"
        }

        #expect(await rig.outcomes(of: [first, second]).map(\.value) == [nil, "200"])
        #expect(batchSizes.withLock { $0 } == [200])
    }
}

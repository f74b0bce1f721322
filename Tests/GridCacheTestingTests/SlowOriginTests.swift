import GridCacheTesting
import Testing

@testable import GridCache

@Suite("Loading from a slow origin", .timeLimit(.minutes(5)))
struct SlowOriginTests {
    @Test("A load that outlasts the lease duration is the only one", arguments: LoadingRig.Shape.all)
    func renewal(shape: LoadingRig.Shape) async throws {
        let rig = try LoadingRig(shape)
        var calls: [Task<LoadingRig.Outcome, Never>] = []
        for caller in 0..<60 {
            calls.append(rig.call(by: caller, loading: "slow", in: .seconds(12)))
            await rig.pass(.seconds(1))
        }

        #expect(await rig.outcomes(of: calls).count { $0.value != "slow" } == 0)
        #expect(rig.loadCount() == 1)
    }

    @Test("A refresh that outlasts the lease duration is the only one", arguments: LoadingRig.Shape.all)
    func renewedRefresh(shape: LoadingRig.Shape) async throws {
        let rig = try LoadingRig(shape) { $0.staleWhileRevalidate = .seconds(60) }
        try await rig.set("old", for: .seconds(1))
        await rig.pass(.seconds(2))
        var values: [String?] = []
        for caller in 0..<15 {
            values.append(await rig.outcome(of: rig.call(by: caller, loading: "new", in: .seconds(12))).value)
            await rig.pass(.seconds(1))
        }

        #expect(values.first == "old" && values.last == "new")
        #expect(rig.loadCount() == 1)
    }

    /// Begins a load of 20 s, lets its lease run out by a step of the clocks, and begins one of 25 s.
    private func takeOver(in rig: LoadingRig) async -> [Task<LoadingRig.Outcome, Never>] {
        let first = rig.call(by: 0, tags: ["t"], loading: "first", in: .seconds(20))
        await rig.pass()
        for member in rig.cluster.members { member.stepClock(by: .seconds(11)) }
        let second = rig.call(by: 1, tags: ["t"], loading: "second", in: .seconds(25))
        await rig.pass(.seconds(5))
        #expect(rig.loadCount() == 2)
        return [first, second]
    }

    @Test("After a takeover the first load to finish is stored", arguments: LoadingRig.Shape.all)
    func takeover(shape: LoadingRig.Shape) async throws {
        let rig = try LoadingRig(shape)
        let calls = await takeOver(in: rig)

        await rig.pass(.seconds(17))
        #expect(try await rig.texts(of: 2).get("k") == "first")
        #expect(await rig.outcomes(of: calls).map(\.value) == ["first", "second"])
        #expect(try await rig.texts(of: 2).get("k") == "first")
    }

    @Test(
        "A change voids a load that was renewed or taken over, although a new lease follows it",
        arguments: LoadingRig.Shape.all, ["delete", "set", "tag", "clear"])
    func overtakenTakeover(shape: LoadingRig.Shape, change: String) async throws {
        let rig = try LoadingRig(shape)
        var calls = await takeOver(in: rig)
        let texts = rig.texts(of: 3)
        switch change {
        case "delete": try await texts.delete("k")
        case "set": try await texts.set("k", to: "brief", expiring: .after(.milliseconds(100)))
        case "tag": try await rig.cluster[3].cache.invalidate(tag: "t")
        default: try await texts.clear()
        }
        await rig.pass(.seconds(1))
        let third = rig.texts(of: 2)
        calls.append(
            rig.begin { try await third.get("k") { try await rig.answer("third", after: .seconds(25)) } })

        await rig.pass(.seconds(22))
        #expect(try await texts.get("k") == nil)
        #expect(await rig.outcomes(of: calls).map(\.value) == ["first", "second", "third"])
        #expect(try await texts.get("k") == "third")
    }

    @Test(
        "A loader that ignores cancellation loses its permit at its timeout", arguments: LoadingRig.Shape.all)
    func deafLoader(shape: LoadingRig.Shape) async throws {
        let rig = try LoadingRig(shape) { $0.maximumConcurrentLoadCount = 1 }
        let deaf = await rig.outcome(of: rig.call(loading: "never", in: .seconds(3_600), isDeaf: true))
        await rig.pass(.seconds(1))

        #expect(deaf.error as? GridCacheError == .loadTimedOut(after: .seconds(30)))
        for (caller, key) in ["other", "k"].enumerated() {
            let next = await rig.outcome(of: rig.call(key, by: caller, loading: "next", in: .zero))
            #expect(next.value == "next" && next.wait < .seconds(1))
        }
    }

    @Test("A refresh that ignores cancellation is followed by another one", arguments: LoadingRig.Shape.all)
    func deafRefresh(shape: LoadingRig.Shape) async throws {
        let rig = try LoadingRig(shape) { $0.staleWhileRevalidate = .seconds(600) }
        try await rig.set("old", for: .seconds(1))
        await rig.pass(.seconds(2))
        _ = await rig.outcome(of: rig.call(loading: "never", in: .seconds(3_600), isDeaf: true))
        await rig.pass(.seconds(31))

        #expect(await rig.outcome(of: rig.call(loading: "new", in: .zero)).value == "old")
        await rig.pass(.seconds(1))
        #expect(try await rig.texts(of: 1).get("k") == "new")
    }

    @Test(
        "A result is stored although the cluster stalls when the load ends", arguments: LoadingRig.Shape.all)
    func stalledCluster(shape: LoadingRig.Shape) async throws {
        let rig = try LoadingRig(shape)
        let key = try #require(
            (0..<100).map { "k\($0)" }.first { !rig.cluster.owners(of: "n:\($0)").contains(0) })
        let first = rig.call(key, loading: "first", in: .seconds(3))
        await rig.pass(.seconds(2))
        // Long enough for two requests to time out.
        for member in 1..<4 {
            rig.cluster[member].pause(for: .milliseconds(2_500), after: .milliseconds(500))
        }

        #expect(await rig.outcome(of: first).value == "first")
        await rig.pass(.seconds(3))
        let later = await rig.outcome(of: rig.call(key, by: 1, loading: "second", in: .zero))
        #expect(later.value == "first" && later.wait < .seconds(1))
    }

    @Test(
        "A loader that returns after its timeout is stored, unless another was faster",
        arguments: [false, true])
    func lateResult(isBeaten: Bool) async throws {
        let rig = try LoadingRig()
        _ = await rig.outcome(of: rig.call(loading: "late", in: .seconds(40), isDeaf: true))
        await rig.pass(.seconds(1))
        if isBeaten { _ = await rig.outcome(of: rig.call(loading: "faster", in: .zero)) }

        await rig.pass(.seconds(10))
        let texts = rig.texts()
        while try await texts.get("k") == nil || isBeaten && texts.statistics.overtakenLoadCount == 0 {
            try Task.checkCancellation()
            await Task.yield()
        }

        #expect(try await texts.get("k") == (isBeaten ? "faster" : "late"))
    }

    @Test(
        "After its soft timeout a caller gets the stale value, and the load goes on",
        arguments: LoadingRig.Shape.all)
    func softTimeout(shape: LoadingRig.Shape) async throws {
        let rig = try LoadingRig(shape) { ($0.softTimeout, $0.staleIfError) = (.seconds(1), .seconds(60)) }
        try await rig.set("old", for: .seconds(1))
        await rig.pass(.seconds(2))

        let outcomes = await rig.outcomes(
            of: (0..<8).map { rig.call(by: $0, loading: "new", in: .seconds(5)) })
        #expect(outcomes.count { $0.value == "old" && $0.wait >= .seconds(1) && $0.wait < .seconds(2) } == 8)
        let withoutStaleValue = await rig.outcome(of: rig.call("other", loading: "new", in: .seconds(5)))

        #expect(withoutStaleValue.value == "new")
        #expect(try await rig.texts(of: 1).get("k") == "new")
        #expect(rig.loadCount() == 1)
    }

    @Test("10,000 tasks on 1,000 keys cause 1,000 loads")
    func manyTasks() async throws {
        let rig = try LoadingRig(LoadingRig.Shape(memberCount: 4))
        var failureCount = 0
        // The calls of a test cluster take turns, so the time of all adds up; together they would reach their timeout.
        for first in stride(from: 0, to: 1_000, by: 10) {
            let calls = (0..<100).map {
                rig.call("k\(first + $0 % 10)", by: $0 / 10, loading: "loaded", in: .milliseconds(20))
            }
            failureCount += await rig.outcomes(of: calls).count { $0.value != "loaded" }
        }

        #expect(failureCount == 0)
        #expect((0..<1_000).map { rig.loadCount(of: "k\($0)") }.reduce(0, +) == 1_000)
    }
}

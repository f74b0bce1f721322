import GridCacheTesting
import Testing

@testable import GridCache
@testable import GridNode

@Suite("Loading values", .timeLimit(.minutes(3)))
struct LoaderTests {
    @Test("Callers at all members cause one load")
    func singleFlight() async throws {
        let (cluster, origin) = (try TestCluster.ofFour(), Origin(isHolding: true))
        let calls = (0..<100).map { cluster.call(origin, at: $0 % 4) }
        await origin.waitForCall()
        let start = cluster.elapsed
        await origin.release()

        for call in calls { #expect(try await call.value == "first") }
        #expect(await origin.callCount == 1)
        // A waiter that is not woken looks again after two seconds.
        #expect(cluster.elapsed - start < .seconds(2))
        #expect((0..<4).map { cluster.texts(at: $0).statistics.loadCount }.reduce(0, +) == 1)
    }

    @Test(
        "What overtakes a load wins, and a later caller does not get the old result",
        arguments: ["delete", "set", "tag", "clear", "expire", "update"])
    func overtaken(by change: String) async throws {
        let cluster = try TestCluster.ofFour()
        for (loader, other) in [(0, 0), (1, 2), (2, 3), (3, 1)] {
            let (origin, texts) = (Origin(isHolding: true), cluster.texts(at: other))
            try await texts.delete("k")
            cluster.advance(by: .seconds(1))
            let early = cluster.call(origin, at: loader)
            await origin.waitForCall()
            await origin.change(to: "second")
            switch change {
            case "delete": try await texts.delete("k")
            case "expire": try await cluster[other].cache.setExpiry(of: "n:k", to: .after(.zero))
            case "update": try await texts.update("k") { _ in nil }
            case "set": try await texts.set("k", to: "second")
            case "tag": try await cluster[other].cache.invalidate(tag: "t")
            default: try await texts.clear()
            }

            #expect(try await cluster.call(origin, at: loader).value == "second")
            await origin.release()
            #expect(try await early.value == "first")
            cluster.advance(by: .seconds(1))
            for member in 0..<4 { #expect(try await cluster.texts(at: member).get("k") == "second") }
            #expect(cluster.texts(at: loader).statistics.overtakenLoadCount == 1)
        }
    }

    @Test("Cancelling the caller that loads ends only its own wait")
    func cancellation() async throws {
        let (cluster, origin) = (try TestCluster.ofFour(), Origin(isHolding: true))
        let first = cluster.call(origin, at: 0)
        await origin.waitForCall()
        let others = [0, 1].map { cluster.call(origin, at: $0) }

        first.cancel()
        await #expect(throws: CancellationError.self) { try await first.value }
        await origin.release()

        for other in others { #expect(try await other.value == "first") }
        #expect(await origin.callCount == 1)
    }

    @Test(
        "A holder that throws, hangs or crashes passes the turn on",
        arguments: ["throws", "hangs", "crashes"])
    func takeover(fate: String) async throws {
        let (cluster, origin) = (
            try TestCluster.ofFour(), Origin(fate == "throws" ? "outage" : "first", isHolding: true)
        )
        // A holder that hangs renews its lease until its timeout, which the others must outlast.
        let holder = cluster.texts(at: 0) { if fate == "hangs" { $0.timeout = .seconds(5) } }
        let first = Task { try await holder.get("k", tags: ["t"]) { try await origin.load() } }
        await origin.waitForCall()
        await origin.change(to: "second")
        let others = [1, 2, 3].map { cluster.call(origin, at: $0) }

        if fate == "crashes" { cluster[0].crash() }
        if fate == "throws" {
            await origin.release()
            await #expect(throws: Origin.Outage.self) { try await first.value }
        } else {
            await cluster.advance(until: origin, isCalled: 2)
        }

        for other in others { #expect(try await other.value == "second") }
        #expect(await origin.callCount == 2)
        await origin.release()
        _ = await first.result
        #expect(try await cluster.texts(at: 1).get("k") == "second")
    }

    @Test("Without a cluster the loader runs once in the process")
    func unreachable() async throws {
        let (cluster, origin) = (try TestCluster.ofFour(), Origin())
        let texts = cluster.texts(at: 0)
        await cluster[0].cache.shutdown()

        #expect(try await texts.get("k") { try await origin.load() } == "first")
        #expect(await origin.callCount == 1)
        #expect(texts.statistics.storeFailureCount == 1)
    }

    @Test("A caller gives up after the timeout")
    func timeout() async throws {
        let (cluster, origin) = (try TestCluster.ofFour(), Origin(isHolding: true))
        let texts = cluster.texts(at: 0) { $0.timeout = .seconds(1) }
        let call = Task { try await texts.get("k") { try await origin.load() } }
        await origin.waitForCall()

        cluster.advance(by: .seconds(2))

        await #expect(throws: GridCacheError.loadTimedOut(after: .seconds(1))) { try await call.value }
        await origin.release()
    }

    @Test("An absence is remembered for its time, by every member, and is no entry")
    func negativeCaching() async throws {
        let cluster = try TestCluster.ofFour()
        func get(at member: Int, loading value: String?) async throws -> String? {
            try await cluster.texts(at: member) { $0.negativeTimeToLive = .seconds(2) }.get("k") { value }
        }

        #expect(try await get(at: 0, loading: nil) == nil)
        for member in 0..<4 { #expect(try await get(at: member, loading: "there") == nil) }
        #expect(try await cluster[1].cache.get("n:k") == nil)
        cluster.advance(by: .seconds(2))
        #expect(try await get(at: 1, loading: "there") == "there")
    }

    @Test("Callers that have waited share a `nil`, and a later one asks the origin again")
    func sharedAbsence() async throws {
        let (cluster, origin) = (try TestCluster.ofFour(), Origin(isHolding: true))
        var calls: [Task<String?, any Error>] = []
        for member in 0..<4 {
            let (texts, key) = (cluster.texts(at: member), Array("n:k".utf8))
            calls.append(Task { try await texts.get("k") { try await origin.load().isEmpty ? "" : nil } })
            await origin.waitForCall()
            let waits = cluster[member].cache.replica.waits
            while member > 0, !waits.isAwaited(key.span), !Task.isCancelled { await Task.yield() }
        }
        await origin.release()

        for call in calls { #expect(try await call.value == nil) }
        #expect(await origin.callCount == 1)
        #expect(try await cluster.texts(at: 1).get("k") { "there" as String? } == "there")
    }

    @Test("A lease outlasts the eviction of everything around it")
    func leaseInFullMemory() async throws {
        let cluster = try TestCluster.ofFour { $0.memoryLimitInBytes = 256 << 10 }
        let origin = Origin(isHolding: true)
        let first = cluster.call(origin, at: 0)
        await origin.waitForCall()
        let writer = cluster[cluster.owners(of: "n:k")[0]].cache
        for number in 0..<12_000 {
            // Each key is written twice, so that it does not end on probation.
            try await writer.set("{n:k}\(number / 2)", to: "\(number)", concern: .local)
        }
        #expect(writer.statistics.evictionCount > 0)
        await origin.release()

        #expect(try await first.value == "first")
        #expect(try await cluster.call(origin, at: 1).value == "first")
        #expect(await origin.callCount == 1)
    }

    @Test("A stale value moves to new owners, however old its version is")
    func staleValueIsHandedOff() async throws {
        let cluster = try TestCluster.ofFour { $0.tombstoneGracePeriod = .seconds(30) }
        let (origin, owners) = (Origin("outage"), cluster.owners(of: "n:k"))
        let stayer = try #require((0..<4).first { !owners.contains($0) })
        let texts = cluster.texts(at: stayer) { $0.staleIfError = .seconds(600) }
        try await texts.set("k", to: "old", expiring: .after(.seconds(1)))
        cluster.advance(by: .seconds(45))
        for owner in owners {
            cluster[owner].leave()
            cluster.advance(by: .seconds(10))
        }

        #expect(try await texts.get("k") { try await origin.load() } == "old")
    }

    @Test("An old value is served while it is reloaded", arguments: [false, true])
    func refresh(isAhead: Bool) async throws {
        let cluster = try TestCluster.ofFour()
        let texts = cluster.texts(at: 1) {
            if isAhead { $0.refreshAhead = .seconds(5) } else { $0.staleWhileRevalidate = .seconds(5) }
        }
        try await texts.set("k", to: "old", expiring: .after(.seconds(isAhead ? 6 : 1)))
        #expect(try await texts.get("k") { "early" } == "old")
        cluster.advance(by: .seconds(2))

        #expect(try await texts.get("k") { "new" } == "old")
        await texts.waitForLoads()

        #expect(try await texts.get("k") == "new")
        #expect(texts.statistics.loadCount == 1)
    }

    @Test("After an error a stale value is served within its bound, unless it was invalidated")
    func staleIfError() async throws {
        let (cluster, origin) = (try TestCluster.ofFour(), Origin("outage"))
        let texts = cluster.texts(at: 2) { $0.staleIfError = .seconds(3) }
        for key in ["a", "b"] {
            try await texts.set(key, to: "old", tags: [key], expiring: .after(.seconds(1)))
        }
        cluster.advance(by: .seconds(2))
        try await cluster[0].cache.invalidate(tag: "b")

        #expect(try await texts.get("a") == nil)
        #expect(try await texts.get("a") { try await origin.load() } == "old")
        await #expect(throws: Origin.Outage.self) { try await texts.get("b") { try await origin.load() } }
        cluster.advance(by: .seconds(3))
        await #expect(throws: Origin.Outage.self) { try await texts.get("a") { try await origin.load() } }
    }

    @Test("A bulk loader is given the missing keys at once")
    func bulk() async throws {
        let cluster = try TestCluster.ofFour()
        try await cluster.texts(at: 0).set([1: "held", 2: "held"])
        let texts = cluster.texts(at: 3)

        let values = try await texts.get(keys: [1, 2, 3, 4, 5, 3]) { keys in
            [3: "of \(keys.sorted())", 4: "four"]
        }

        #expect(values == [1: "held", 2: "held", 3: "of [3, 4, 5]", 4: "four"])
        #expect(texts.statistics.loadCount == 1)
    }

    @Test("No more loads run at a time than the namespace allows")
    func limit() async throws {
        let (cluster, origin) = (try TestCluster.ofFour(), Origin(isHolding: true))
        let texts = cluster.texts(at: 0) { $0.maximumConcurrentLoadCount = 3 }
        let calls = (0..<30).map { key in Task { try await texts.get(key) { try await origin.load() } } }
        await origin.waitForCall(3)
        await origin.release()

        for call in calls { #expect(try await call.value == "first") }
        #expect(await origin.callCount == 30)
        #expect(await origin.greatestConcurrency == 3)
    }
}

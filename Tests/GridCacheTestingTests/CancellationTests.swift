import GridCache
import GridCacheTesting
import Testing

@Suite("Cancellation and deadlines", .timeLimit(.minutes(5)))
struct CancellationTests {
    private static let writes: [@Sendable (GridCache) async throws -> Void] = [
        { try await $0.set("n:k", to: "2") },
        { try await $0.set("n:k", to: "2", concern: .all) },
        { try await $0.set(["{n}:k": "2", "{n}:l": "2"]) },
        { try await $0.increment("n:k") },
        { try await $0.delete("n:k") },
        { try await $0.invalidate(tag: "t") },
        { try await $0.namespace("n", of: Int.self).clear() },
        { try await $0.namespace("n", of: Int.self).increment("k") },
        { _ = try await $0.rateLimiter("r", limit: 1, per: .seconds(1)).acquire("k") },
    ]

    private static let reads: [@Sendable (GridCache) async throws -> Void] = [
        { _ = try await $0.get("n:k") },
        { _ = try await $0.get(["a", "b"]) },
        { _ = try await $0.get("n:k", maximumStaleness: .zero) },
        { _ = try await $0.keyCount() },
        { _ = try await $0.changes(prefix: "n:") },
        { try await $0.update("n:k") { $0 } },
    ]

    @Test("No write of a cancelled task is applied, at whichever member")
    func cancelledBefore() async throws {
        let rig = try ServiceRig()
        try await rig.texts().set("k", to: "1", tags: ["t"])

        for member in rig.cluster.members {
            for write in Self.writes {
                let error = await rig.error(cancellingAfter: .zero) { try await write(member.cache) }
                #expect(error as? GridCacheError == .cancelled(mayBeApplied: false))
            }
        }

        try rig.cluster.settle()
        #expect(try await rig.texts().get("k") == "1")
        #expect(try await rig.app.keyCount() == 1)
    }

    @Test("A call returns when it is cancelled, although the owners are silent")
    func cancelledMeanwhile() async throws {
        for (index, call) in (Self.writes + Self.reads).enumerated() {
            let rig = try ServiceRig()
            rig.pauseOwners(for: .seconds(5))
            let start = rig.cluster.elapsed

            let error = await rig.error(cancellingAfter: .milliseconds(100)) { try await call(rig.app) }

            #expect(
                error as? GridCacheError == .cancelled(mayBeApplied: index < Self.writes.count), "\(index)")
            #expect(rig.cluster.elapsed - start == .milliseconds(100), "\(index)")
        }
    }

    @Test("A write of many keys that is cancelled while it locks them changes none")
    func cancelledWhileLocking() async throws {
        let rig = try ServiceRig()
        let keys = (0..<8).map { "k\($0)" }
        rig.cluster[0].pause(for: .milliseconds(300))

        let error = await rig.error(cancellingAfter: .milliseconds(100)) {
            try await rig.app.set(Dictionary(uniqueKeysWithValues: keys.map { ($0, "1") }))
        }

        #expect(error as? GridCacheError == .cancelled(mayBeApplied: false))
        try rig.cluster.settle()
        #expect(try await rig.app.keyCount() == 0)
    }

    @Test("A call with many keys gives the same run for the same seed")
    func manyKeysAreReproducible() async throws {
        var accounts: [String] = []
        for _ in 0..<2 {
            let rig = try ServiceRig()
            try await rig.app.delete((0..<200).map { "k\($0)" })
            accounts.append("\(rig.cluster.elapsed) \(rig.cluster.account)")
        }

        #expect(accounts[0] == accounts[1])
    }

    @Test("The timeout of a namespace ends each of its calls")
    func namespaceTimeout() async throws {
        let rig = try ServiceRig()
        let texts = rig.texts { $0.timeout = .milliseconds(50) }
        rig.pauseOwners(for: .seconds(5))
        let calls: [() async throws -> Void] = [
            { _ = try await texts.get("k") }, { try await texts.set("k", to: "v") },
            { try await texts.delete("k") },
            { try await texts.update("k") { $0 } }, { try await texts.setIfAbsent("k", to: "v") },
            { try await texts.clear() },
        ]

        for call in calls {
            let (result, time) = await rig.timed(call)
            #expect(result.cacheError == .timedOut(answered: 0, required: 1, silentMembers: []))
            #expect(time == .milliseconds(50))
        }
    }

    @Test("The lease of a claim whose caller was cancelled holds nobody up", arguments: [0, 3])
    func cancelledClaim(next: Int) async throws {
        let rig = try ServiceRig()
        // Another owner answers the read, and the claim waits for the primary.
        rig.cluster[rig.cluster.owners(of: "n:k")[0]].pause(for: .milliseconds(400))

        let error = await rig.error(cancellingAfter: .milliseconds(300)) {
            _ = try await rig.texts().get("k") { rig.load("first") }
        }
        rig.cluster.advance(by: .milliseconds(150))

        #expect(error is CancellationError)
        let (result, time) = await rig.timed {
            try await rig.cluster.texts(at: next).get("k") { rig.load("second") }
        }
        #expect(try result.get() == "second" && time < .milliseconds(100) && rig.loadCount == 1)
    }

    @Test(
        "A lock is free soon after a stall at its claim or its release", arguments: [false, true],
        1...3 as ClosedRange<UInt64>)
    func stalledLock(isAtRelease: Bool, seed: UInt64) async throws {
        let rig = try ServiceRig(seed: seed)
        try await rig.app.withLock("l") { _ in }
        if !isAtRelease { rig.pauseOwners(for: .milliseconds(1_300)) }

        let (result, _) = await rig.timed {
            try await rig.app.withLock("l", waitingAtMost: .zero) { _ in
                rig.cluster.partition([3], [0, 1, 2])
                rig.cluster.heal(after: .milliseconds(1_300))
            }
        }
        rig.cluster.advance(by: .seconds(1.5))

        #expect((result.cacheError == nil) == isAtRelease)
        #expect(try await rig.cluster[0].cache.withLock("l", waitingAtMost: .zero) { _ in true })
    }

    @Test(
        "A caller waits for a lock no longer than it has said or is cancelled, and leaves it free",
        arguments: [false, true])
    func lockDeadline(isCancelled: Bool) async throws {
        let rig = try ServiceRig()
        try await rig.app.withLock("l") { _ in }
        rig.pauseOwners(for: .milliseconds(600))
        let start = rig.cluster.elapsed

        let error = await rig.error(cancellingAfter: .milliseconds(isCancelled ? 200 : 9_000)) {
            try await rig.app.withLock("l", waitingAtMost: .milliseconds(isCancelled ? 9_000 : 200)) { _ in }
        }

        #expect(isCancelled ? error is CancellationError : error is GridCacheError)
        #expect(rig.cluster.elapsed - start == .milliseconds(200))
        rig.cluster.advance(by: .milliseconds(700))
        #expect(try await rig.cluster[0].cache.withLock("l", waitingAtMost: .zero) { _ in true })
    }
}

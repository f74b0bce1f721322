import GridCache
import GridCacheTesting
import GridNode
import GridStore
import GridVersioning
import Testing

@Suite("Locks", .timeLimit(.minutes(3)))
struct LockTests {
    private struct Mishap: Error {}

    private let steps: Lockstep
    private var cluster: TestCluster { steps.cluster }

    init() throws { steps = Lockstep(try TestCluster.ofFour()) }

    @Test("Callers on many threads and members take turns, with rising tokens")
    func contention() async throws {
        let cluster = cluster

        try await withThrowingDiscardingTaskGroup { group in
            for number in 0..<100 {
                group.addTask {
                    let (cache, hour) = (cluster[number % 4].cache, Duration.seconds(3_600))
                    try await cache.withLock("l", leaseDuration: hour, waitingAtMost: hour) {
                        token in
                        let earlier = try await cache.get("tokens", as: String.self) ?? ""
                        await Task.yield()
                        try await cache.set("tokens", to: "\(earlier) \(token)")
                    }
                }
            }
        }

        let text = try #require(try await cluster[0].cache.get("tokens", as: String.self, level: .all))
        let tokens = text.split(separator: " ").compactMap { Int64($0) }
        #expect(Set(tokens).count == 100)
        #expect(tokens == tokens.sorted())
    }

    @Test("A holder keeps its lock for many leases, and a release wakes a waiter at once", arguments: 0..<4)
    func renewal(waiterAt member: Int) throws {
        let holder = LockHolder(at: 0, in: steps)
        let waiter = LockHolder(at: member, in: steps)

        steps.advance(by: .seconds(45))
        #expect(holder.isRunning && waiter.token == nil)
        holder.finish()

        #expect(try #require(waiter.token) > holder.call.value())
        waiter.finish()
        #expect(try waiter.call.value() == waiter.token)
    }

    @Test("The callers of a member wait in order, and cost the cluster no more than one of them")
    func queue() throws {
        let holder = LockHolder(at: 0, in: steps)
        let member = try #require((1..<4).first { !cluster.owners(of: "%lock:l").contains($0) })
        let waiters = (0..<50).map { _ in LockHolder(at: member, in: steps) }

        steps.advance(by: .seconds(10))
        #expect((5...20).contains(cluster.account.split(separator: "\n").count { $0.contains("%lock:l") }))
        holder.finish()

        for (index, waiter) in waiters.enumerated() {
            #expect(waiters.indices.filter { waiters[$0].isRunning } == [index])
            waiter.finish()
        }
    }

    @Test("A waiter gives up after its timeout, and with none at once", arguments: [0, 1])
    func timeout(waiterAt member: Int) {
        let holder = LockHolder(at: 0, in: steps)

        let hasty = LockHolder(at: member, in: steps, waitingAtMost: .zero)
        #expect(hasty.lockError == .timedOut(name: "l", after: .zero))
        let patient = LockHolder(at: member, in: steps, waitingAtMost: .seconds(5))
        let waited = steps.advance(by: .seconds(9)) { patient.call.isDone }

        #expect(patient.lockError == .timedOut(name: "l", after: .seconds(5)))
        #expect((.milliseconds(4_900) ... .milliseconds(5_100)).contains(waited))
        holder.finish()
        #expect(LockHolder(at: member, in: steps, waitingAtMost: .zero).isRunning)
    }

    @Test("A cancelled waiter leaves, and the next takes its place", arguments: [0, 1])
    func cancelledWaiter(at member: Int) {
        let holder = LockHolder(at: 0, in: steps)
        let waiters = [LockHolder(at: member, in: steps), LockHolder(at: member, in: steps)]

        waiters[0].call.cancel()
        steps.runTasks()
        #expect(waiters[0].call.error is CancellationError)
        holder.finish()

        #expect(waiters.map(\.isRunning) == [false, true])
    }

    @Test("A cancelled holder keeps the lock until its body returns")
    func cancelledHolder() throws {
        let holder = LockHolder(at: 0, in: steps, ignoresCancellation: true)
        let waiter = LockHolder(at: 1, in: steps)

        holder.call.cancel()
        steps.advance(by: .seconds(30))
        #expect(holder.isCancelled && waiter.token == nil)
        holder.finish()

        #expect(try #require(waiter.token) > holder.call.value())
    }

    @Test("A body that throws releases the lock")
    func failingBody() async throws {
        await #expect(throws: Mishap.self) {
            try await cluster[0].cache.withLock("l") { _ in throw Mishap() }
        }

        #expect(try await cluster[1].cache.withLock("l", waitingAtMost: .zero) { _ in "ran" } == "ran")
    }

    @Test(
        "The lock of a crashed holder is free after its lease, when its body has been cancelled",
        arguments: 0..<4)
    func crashedHolder(at member: Int) throws {
        let holder = LockHolder(at: member, in: steps)
        let waiter = LockHolder(at: (member + 1) % 4, in: steps)

        cluster[member].crash()
        let waited = steps.advance(by: .seconds(30)) { waiter.isRunning }

        #expect((.seconds(10) ... .seconds(11)).contains(waited))
        #expect(holder.isCancelled && holder.lockError == .lost(name: "l"))
        #expect(try #require(waiter.token) > #require(holder.token))
    }

    @Test("A lock survives the crash of its primary, and tokens rise although that clock was ahead")
    func crashedPrimary() throws {
        let steps = Lockstep(try TestCluster(memberCount: 4))
        let owners = steps.cluster.owners(of: "%lock:l")
        steps.cluster[owners[0]].stepClock(by: .milliseconds(400))
        let holder = LockHolder(at: owners[1], in: steps)

        steps.cluster[owners[0]].crash()
        let waiter = LockHolder(at: owners[2], in: steps)
        steps.advance(by: .seconds(30))
        #expect(holder.isRunning && waiter.token == nil)
        holder.finish()

        #expect(try #require(waiter.token) > holder.call.value())
    }

    @Test(
        "A holder whose entry is gone is told so, and leaves alone the lock of the next, whose token is greater",
        arguments: [false, true])
    func deletedEntry(endsBeforeRenewal: Bool) throws {
        let first = LockHolder(at: 0, in: steps)
        steps.start { try await cluster[2].cache.delete("%lock:l") }
        let second = LockHolder(at: 1, in: steps)

        if endsBeforeRenewal { first.finish() } else { steps.advance(by: .seconds(4)) }

        #expect(first.lockError == .lost(name: "l"))
        #expect(first.isCancelled == !endsBeforeRenewal)
        #expect(try #require(second.token) > #require(first.token))
        #expect(
            LockHolder(at: 3, in: steps, waitingAtMost: .zero).lockError == .timedOut(name: "l", after: .zero)
        )
        second.finish()
        #expect(try second.call.value() == second.token)
    }

    @Test("After an eviction the next token is greater, and the holder is told")
    func evictedEntry() throws {
        var options = GridCache.Options()
        options.replicaCount = 1
        let steps = Lockstep(try TestCluster(memberCount: 2, options: options))
        let cache = steps.cluster[steps.cluster.owners(of: "%lock:l")[0]].cache
        let first = LockHolder(at: 0, in: steps)

        // A store evicts a lock by itself only in a flood of conditional writes.
        let key = Array("%lock:l".utf8)
        let latest = Version(timestamp: cache.replica.clock.latest, origin: OriginTag(rawValue: .max))
        cache.replica.store.evict(key.span, upTo: latest)
        #expect(cache.replica.store.statistics.evictionCount == 1)
        let second = LockHolder(at: 1, in: steps)
        steps.advance(by: .seconds(4))

        #expect(try #require(second.token) > #require(first.token))
        #expect(first.lockError == .lost(name: "l") && second.isRunning)
    }

    @Test("A holder that reaches no owner is cancelled before another gets the lock")
    func isolatedHolder() throws {
        let owners = cluster.owners(of: "%lock:l")
        let member = try #require((0..<4).first { !owners.contains($0) })
        let holder = LockHolder(at: member, in: steps)
        let waiter = LockHolder(at: owners[0], in: steps)

        cluster.partition((0..<4).filter { $0 != member })
        steps.advance(by: .seconds(30)) { holder.isCancelled || waiter.isRunning }
        #expect(holder.isCancelled && waiter.token == nil)
        steps.advance(by: .seconds(30)) { holder.call.isDone && waiter.isRunning }

        #expect(holder.lockError == .lost(name: "l"))
        #expect(try #require(waiter.token) > #require(holder.token))
    }

    @Test("A long partition gives each side a holder, and one of them is told after it")
    func partition() throws {
        let owners = cluster.owners(of: "%lock:l")
        let others = (0..<4).filter { !owners.contains($0) }
        let first = LockHolder(at: owners[0], in: steps)

        cluster.partition(owners, others)
        let second = LockHolder(at: others[0], in: steps)
        steps.advance(by: .seconds(120)) { second.isRunning }
        #expect(first.isRunning && second.isRunning)
        #expect(try #require(second.token) > #require(first.token))
        cluster.heal()
        steps.advance(by: .seconds(60))

        #expect([first, second].count(where: \.isRunning) == 1)
        #expect([first, second].compactMap(\.lockError) == [.lost(name: "l")])
    }

    @Test("A holder outlasts a short outage of the network, with renewals of unknown outcome")
    func unansweredRenewal() throws {
        let owners = cluster.owners(of: "%lock:l")
        let member = try #require((0..<4).first { !owners.contains($0) })
        let holder = LockHolder(at: member, in: steps)

        steps.advance(by: .seconds(3))
        cluster.block(from: owners, to: [member])
        cluster.heal(after: .seconds(3))
        steps.advance(by: .seconds(30))
        holder.finish()

        #expect(try holder.call.value() == holder.token)
        #expect(LockHolder(at: owners[0], in: steps, waitingAtMost: .zero).isRunning)
    }

    @Test(
        "A body that outlasts its member returns its result, unless it has outlasted its lease too",
        arguments: [3, 11])
    func shutDownHolder(seconds: Int) throws {
        let holder = LockHolder(at: 0, in: steps, ignoresCancellation: true)

        let shutdown = steps.start { await cluster[0].cache.shutdown() }
        steps.advance(by: .seconds(seconds))
        #expect(shutdown.isDone && holder.isCancelled)
        holder.finish()

        if seconds < 10 {
            #expect(try holder.call.value() == holder.token)
        } else {
            #expect(holder.lockError == .lost(name: "l"))
        }
    }

    @Test("A shutdown renews the lock while it waits for the body, and then passes it on")
    func patientShutdown() throws {
        let steps = Lockstep(
            try TestCluster.ofFour { ($0.writeTimeout, $0.leaveTimeout) = (.seconds(20), .seconds(20)) })
        let holder = LockHolder(at: 0, in: steps, ignoresCancellation: true)
        let waiter = LockHolder(at: 1, in: steps)

        steps.start { await steps.cluster[0].cache.shutdown() }
        steps.advance(by: .seconds(15))
        #expect(waiter.token == nil)
        holder.finish()

        #expect(try #require(waiter.token) > holder.call.value())
    }

    @Test("A write that is under way when its member ends has an unknown outcome", arguments: [false, true])
    func interruptedWrite(isInvalidation: Bool) async {
        let cache = cluster[0].cache
        for member in 1..<4 { cluster[member].pause(for: .seconds(1)) }
        cluster[0].crash(after: .milliseconds(20))

        await #expect(throws: GridCacheError.timedOut(answered: 0, required: 1, silentMembers: [])) {
            if isInvalidation {
                try await cache.invalidate(tag: "t")
            } else {
                try await cache.set("k", to: "v", concern: .all)
            }
        }
    }

    @Test("A lease out of range, and a member that is shut down, are errors at once")
    func misuse() async throws {
        let cache = cluster[0].cache
        for lease in [Duration.seconds(-1), .milliseconds(999), .seconds(86_401)] {
            await #expect(throws: CacheLockError.invalidLeaseDuration(lease)) {
                try await cache.withLock("l", leaseDuration: lease) { _ in }
            }
        }
        await cache.shutdown()
        await #expect(throws: GridCacheError.shutDown) { try await cache.withLock("l") { _ in } }
    }

    @Test("The body may capture a closure that does not escape")
    func nonEscapingBody() async throws {
        let cache = try TestCluster(memberCount: 1)[0].cache
        func guarded(_ work: @Sendable () -> Int) async throws -> Int {
            try await cache.withLock("a") { _ in work() }
        }

        for number in 0..<200 { #expect(try await guarded { number } == number) }
    }
}

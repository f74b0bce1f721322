import GridCache
import Testing

@Suite("Locks of a member that shuts down", .timeLimit(.minutes(3)))
struct LockShutdownTests {
    @Test("A shutdown cancels the body and releases the lock, long before its lease ends")
    func shutdown() async throws {
        let members = try await startCluster(3)
        let (began, begin) = AsyncStream.makeStream(of: Void.self)
        let holder = Task {
            try await members[0].withLock("l", leaseDuration: .seconds(3_600)) { _ in
                begin.yield()
                try await Task.sleep(for: .seconds(3_600))
            }
        }
        for await _ in began { break }

        await members[0].shutdown()

        await #expect(throws: GridCacheError.shutDown) { try await holder.value }
        #expect(try await members[1].withLock("l") { _ in true })
        for member in members { await member.shutdown(timeout: .zero) }
    }

    @Test(
        "The cancellation of run() lets a body make its last write, and releases the lock",
        arguments: [false, true])
    func cancelledRun(isHolderCancelled: Bool) async throws {
        let members = try await startCluster(3)
        let (began, begin) = AsyncStream.makeStream(of: Void.self)
        let running = Task { try await members[0].run() }
        let holder = Task {
            try await members[0].withLock("l", leaseDuration: .seconds(3_600)) { _ in
                begin.yield()
                try? await Task.sleep(for: .seconds(3_600))
                for key in 0..<10 { try await members[0].set("k\(key)", to: "last", concern: .all) }
            }
        }
        for await _ in began { break }

        running.cancel()
        if isHolderCancelled {
            await becomesTrue { await failure { try await members[0].withLock("m") { _ in } } == .shutDown }
            holder.cancel()
        }

        try await running.value
        try await holder.value
        let values = try await members[1].withLock("l", waitingAtMost: .zero) { _ in
            try await members[1].get((0..<10).map { "k\($0)" })
        }
        #expect(values.allSatisfy { $0 == Array("last".utf8) })
        for member in members { await member.shutdown(timeout: .zero) }
    }

    @Test("Tasks that keep asking for locks during a shutdown leave none taken")
    func askingDuringShutdown() async throws {
        let members = try await startCluster(3)
        let (holds, hold) = AsyncStream.makeStream(of: Void.self)

        await withDiscardingTaskGroup { group in
            for task in 0..<16 {
                group.addTask {
                    for _ in 0..<100_000 {
                        let error = await failure {
                            try await members[0].withLock("l\(task % 8)", leaseDuration: .seconds(3_600)) {
                                _ in
                                _ = hold.yield()
                            }
                        }
                        if error == .shutDown { return }
                    }
                }
            }
            for await _ in holds.prefix(50) {}
            await members[0].shutdown()
        }

        for lock in 0..<8 { try await members[1].withLock("l\(lock)", waitingAtMost: .zero) { _ in } }
        for member in members { await member.shutdown(timeout: .zero) }
    }

    @Test("run() returns when the member is shut down")
    func runEnds() async throws {
        let cache = try await startSingle()
        let running = Task { try await cache.run() }

        await cache.shutdown()

        try await running.value
        #expect(!running.isCancelled)
    }

    @Test("A body that finishes after the shutdown returns its result")
    func finishedBody() async throws {
        let cache = try await startSingle()

        let result = try await cache.withLock("l", leaseDuration: .seconds(3_600)) { _ in
            await cache.shutdown(timeout: .zero)
            return Task.isCancelled ? "finished although cancelled" : "not cancelled"
        }

        #expect(result == "finished although cancelled")
    }
}

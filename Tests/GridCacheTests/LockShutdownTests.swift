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

import Glibc
import GridCache
import GridCollections
import GridDriver
import GridIdentity
import GridNode
import GridStore
import GridVersioning
import Testing

/// Each test has a process of its own, because it blocks Swift's cooperative pool.
@Suite("Leases in an app whose cooperative pool is busy", .timeLimit(.minutes(3)))
struct BusyPoolTests {
    @Test("A lock is renewed, and its body is cancelled when the renewals fail")
    func lock() async {
        await #expect(processExitsWith: .success) {
            try await requireWithSomeLease { lease in
                let members = try await startCluster(2) { $0.writeTimeout = lease }
                let isAsExpected = Locked(false)
                do {
                    try await members[0].withLock("l", leaseDuration: lease) { _ in
                        let pool = BusyPool(timeout: lease * 2)
                        defer { pool.release() }
                        guard pool.awaitRenewals(of: "%lock:l", at: members[0]), !Task.isCancelled else {
                            return
                        }
                        members[1].host.stop()
                        let isCancelled = pool.block { Task.isCancelled }
                        isAsExpected.withLock { $0 = isCancelled }
                    }
                    isAsExpected.withLock { $0 = false }
                } catch CacheLockError.lost {}
                for member in members { await member.shutdown(timeout: .zero) }
                return isAsExpected.withLock { $0 }
            }
        }
    }

    @Test("The lease of a loader is renewed")
    func loader() async {
        await #expect(processExitsWith: .success) {
            try await requireWithSomeLease { lease in
                let cache = try await startSingle()
                let options = NamespaceOptions(timeout: lease * 4, leaseDuration: lease)
                let value = try await cache.namespace("n", of: String.self, options: options).get("k") {
                    let pool = BusyPool(timeout: lease * 2)
                    defer { pool.release() }
                    return pool.awaitRenewals(of: "n:k", at: cache) ? "renewed" : "starved"
                }
                await cache.shutdown(timeout: .zero)
                return value == "renewed"
            }
        }
    }
}

/// A loaded machine can pause the whole process for longer than a short lease, so longer ones get a try as well.
private func requireWithSomeLease(_ succeeds: (Duration) async throws -> Bool) async throws {
    for seconds in [1, 4, 16] where try await succeeds(.seconds(seconds)) { return }
    preconditionFailure("no lease was kept without the cooperative pool")
}

/// Fills the cooperative pool with far more blocking tasks than it can have threads.
private final class BusyPool: Sendable {
    private let timeout: Duration
    private let isReleased = Locked(false)
    private let hasRunLaterTask = Locked(false)

    init(timeout: Duration) {
        self.timeout = timeout
        for _ in 0..<1_000 { Task { while !isReleased.withLock({ $0 }) { usleep(10_000) } } }
        Task { hasRunLaterTask.withLock { $0 = true } }
    }

    func release() { isReleased.withLock { $0 = true } }

    /// Blocks the calling thread; returns whether the condition came true while the pool ran nothing new.
    func block(until condition: () -> Bool) -> Bool {
        let end = ContinuousClock.now + timeout
        while !condition() {
            guard ContinuousClock.now < end else { return false }
            usleep(5_000)
        }
        return !hasRunLaterTask.withLock { $0 }
    }

    /// Blocks until the entry of `name` has been rewritten twice.
    func awaitRenewals(of name: String, at cache: GridCache) -> Bool {
        let key = Array(name.utf8)
        var versions: Set<Version> = []
        return block {
            _ = cache.replica.store.visitStoredEntry(forKey: key.span, in: KeySlot(of: key.span)) { held, _ in
                versions.insert(held.version)
            }
            return versions.count > 2
        }
    }
}

import Dispatch
import GridCacheTesting
import Synchronization

@testable import GridCache

/// Three owners and an app of weight 0, whose origin answers at once.
final class ServiceRig: Sendable {
    let cluster: TestCluster

    private let loads = Mutex<[String]>([])

    init(seed: UInt64 = 1) throws {
        var owner = GridCache.Options()
        owner.virtualNodeCount = 16
        var app = owner
        app.weight = 0
        cluster = try TestCluster(members: [owner, owner, owner, app], seed: seed)
    }

    var app: GridCache { cluster[3].cache }

    var loadCount: Int { loads.withLock { $0.count } }

    func texts(_ change: (inout NamespaceOptions) -> Void = { _ in }) -> CacheNamespace<String> {
        cluster.texts(at: 3, change)
    }

    func load(_ value: String) -> String {
        loads.withLock { $0.append(value) }
        return value
    }

    func pauseOwners(for time: Duration, after delay: Duration = .zero) {
        for member in 0..<3 { cluster[member].pause(for: time, after: delay) }
    }

    /// What `body` returns, and how much virtual time it takes.
    func timed<Output>(_ body: () async throws -> Output) async -> (
        result: Result<Output, any Error>, time: Duration
    ) {
        let start = cluster.elapsed
        do {
            return (.success(try await body()), cluster.elapsed - start)
        } catch {
            return (.failure(error), cluster.elapsed - start)
        }
    }

    /// Runs `body` in a task that is cancelled after `delay`; returns its error.
    func error(cancellingAfter delay: Duration, _ body: @escaping @Sendable () async throws -> Void) async
        -> (any Error)?
    {
        let (started, start) = AsyncStream.makeStream(of: Void.self)
        let task = Task {
            for await _ in started { break }
            try await body()
        }
        if delay > .zero { _ = app.host.schedule(after: delay) { task.cancel() } } else { task.cancel() }
        start.yield()
        return if case .failure(let error) = await task.result { error } else { nil }
    }

    /// What `body` returns while virtual time stands still after `limit`; `nil` if it needs more than that.
    ///
    /// Work in the background would otherwise advance the time before the call has returned.
    func result<Output: Sendable>(within limit: Duration, _ body: () async throws -> Output) async rethrows
        -> Output?
    {
        let returned = DispatchSemaphore(value: 0)
        let isLate = Mutex(false)
        let cancel = app.host.schedule(after: limit + .milliseconds(1)) {
            if returned.wait(timeout: .now() + 20) == .timedOut { isLate.withLock { $0 = true } }
        }
        defer {
            cancel()
            returned.signal()
        }
        let output = try await body()
        return isLate.withLock { $0 } ? nil : output
    }
}

extension Result {
    var cacheError: GridCacheError? {
        if case .failure(let error) = self { error as? GridCacheError } else { nil }
    }
}

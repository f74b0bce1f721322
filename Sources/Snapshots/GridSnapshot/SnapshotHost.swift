package import GridDeterminism
package import GridIdentity
package import GridLink
package import GridNode
package import GridReplication
import GridSnapshotFormat

/// What a ``SnapshotService`` runs on: threads and sockets in production, virtual time in tests.
package protocol SnapshotHost: Sendable {
    var replica: Replica { get }
    var identity: LinkIdentity { get }
    var now: Moment { get }
    /// How many calls of ``work(_:)`` can run at a time.
    var workerCount: Int { get }

    func sleep(for duration: Duration) async

    /// Runs `body` in a task of its own.
    func spawn(_ body: @escaping @Sendable () async -> Void)

    /// Runs `body` where it may block; `nil` when the host has stopped.
    func work<Output: Sendable>(_ body: @escaping @Sendable () -> Output) async -> Output?

    /// Runs a cluster query; `nil` when it fails.
    func findings(of clusterQuery: ClusterQuery) async -> ClusterQueryResults?

    /// Replaces the seeds that were discovered; the node begins to look for its cluster at the first call.
    func use(seeds: [NodeAddress])

    func report(_ event: SnapshotEvent)
}

extension SnapshotHost {
    /// Runs `body` where it may block.
    func attempt<Output: Sendable>(_ body: @escaping @Sendable () throws(SnapshotError) -> Output)
        async throws(SnapshotError) -> Output
    {
        guard let result = await work({ Result(catching: body) }) else { throw .stopped }
        return try result.get()
    }

    /// Calls `body` with each item, `width` at a time, until a call fails.
    func forEach<Item: Sendable>(
        _ items: [Item], width: Int, _ body: @escaping @Sendable (Item) async throws(SnapshotError) -> Void
    ) async throws(SnapshotError) {
        let problem = await withTaskGroup(of: SnapshotError?.self) { group -> SnapshotError? in
            var problem: SnapshotError?
            for (index, item) in items.enumerated() {
                if index >= width, case let failure?? = await group.next() { problem = failure }
                guard problem == nil else { break }
                group.addTask {
                    do throws(SnapshotError) { try await body(item) } catch { return error }
                    return nil
                }
            }
            for await failure in group { problem = problem ?? failure }
            return problem
        }
        if let problem { throw problem }
    }
}

extension SnapshotError {
    static var stopped: SnapshotError { SnapshotError(.refused, "the member is shutting down") }

    static var overdue: SnapshotError {
        SnapshotError(
            .unavailable, "the snapshot was not written in the time that snapshot.shutdown_timeout allows")
    }
}

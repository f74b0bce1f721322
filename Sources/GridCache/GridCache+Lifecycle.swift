private import GridDriver
private import GridNode

// Starting, stopping and health.
extension GridCache {
    /// Waits until the member has found its cluster, or is the first of it, and serves requests.
    ///
    /// If none of its ``Options/seeds`` answers and no member calls it within three seconds, a member bootstraps its own
    /// cluster and keeps retrying the seeds; the two clusters merge when they meet. To wait for others even
    /// then, set ``Options/minimumInitialMemberCount``.
    ///
    /// - Throws: ``GridCacheError/notReady`` when `timeout` is over or the task is cancelled,
    ///   ``GridCacheError/shutDown`` when the member was shut down, ``GridCacheError/cannotListen(_:)`` when its port
    ///   was claimed but the system does not let it listen.
    public func waitUntilReady(timeout: Duration = .seconds(30)) async throws(GridCacheError) {
        guard await !host.waitUntilReady(within: timeout) else { return }
        if let problem = host.listeningProblem { throw .cannotListen(problem) }
        throw host.isStopped ? .shutDown : .notReady
    }

    /// Serves until the task is cancelled, then leaves the cluster and shuts down.
    ///
    /// It also returns once the member has ended: after ``shutdown(timeout:)``, or when another process has taken its name. This
    /// suits service lifecycle libraries; with swift-service-lifecycle, use `cancelWhenGracefulShutdown`.
    public func run() async throws {
        await ending.wait(for: self)
        await shutdown()
    }

    /// Tells the others that this member leaves, then ends its threads and closes its port.
    ///
    /// Its slots are handed off to their next owners within `timeout`. Requests are served
    /// meanwhile; afterwards they fail with ``GridCacheError/shutDown``. Repeated calls do nothing. Snapshots can
    /// add up to ``SnapshotOptions/shutdownTimeout``: members that shut down together save one instead of handing off.
    ///
    /// - Parameter timeout: the time allowed for the handoff and for notifying the others (default:
    ///   ``Options/leaveTimeout``).
    public func shutdown(timeout: Duration? = nil) async {
        await ending.shutDown(self, within: timeout)
    }

    /// Checks that the member serves requests.
    ///
    /// It does not depend on other members: a member that is cut off is healthy.
    ///
    /// - Throws: ``GridCacheError/notReady``, or ``GridCacheError/shutDown`` when the member was shut down or another
    ///   process took its name.
    public func healthCheck() throws(GridCacheError) {
        guard !host.isStopped, replica.acceptsRequests else { throw .shutDown }
        guard host.overview.hasJoined else { throw .notReady }
    }

    /// Checks that the member serves requests and, with `failingWhenDegraded`, that its loaders reach the cluster.
    ///
    /// A degraded member still serves its app, so report that state, and do not restart the app for it.
    ///
    /// - Throws: ``GridCacheError/degraded(silentMembers:)``, and what ``healthCheck()`` throws.
    public func healthCheck(failingWhenDegraded: Bool) throws(GridCacheError) {
        try healthCheck()
        if failingWhenDegraded, let members = outages.silentMembers {
            throw .degraded(silentMembers: members)
        }
    }
}

internal import GridDeterminism
private import GridNode
private import Synchronization

/// Shuts a member down, and waits for its end.
final class MemberEnding: Sendable {
    /// How often a waiting task checks whether the member has ended.
    private static let endCheckInterval = Duration.milliseconds(100)

    private let hasBegun = Atomic(false)

    /// Returns when the member has ended, or the task is cancelled; a shutdown must follow.
    func wait(for cache: GridCache) async {
        await withTaskCancellationHandler {
            // A member that leaves refuses requests before its shutdown is over.
            while !cache.host.isStopped, cache.replica.acceptsRequests || hasBegun.load(ordering: .relaxed) {
                do { try await Task.sleep(for: Self.endCheckInterval) } catch { break }
            }
        } onCancel: {
            // At once, because the same cancellation may reach the body of a lock, which must still get its last writes through.
            cache.lockQueues.held.close()
        }
    }

    /// Releases the member's locks, leaves the cluster, and stops the node.
    func shutDown(_ cache: GridCache, within timeout: Duration?) async {
        let options = cache.options
        let isFixed = timeout != nil || options.hasFixedLeaveTimeout
        let limit = isFixed ? .zero : min(max(options.maximumLeaveTime, .zero), .seconds(86_400))
        let timeout = min(
            max(timeout ?? (isFixed ? options.leaveTimeout : min(options.leaveTimeout, limit)), .zero),
            .seconds(86_400))
        hasBegun.store(true, ordering: .relaxed)
        let releaseTime = min(timeout, options.writeTimeout)
        await cache.lockQueues.held.shutDown(on: cache.host, within: releaseTime)
        await cache.leftovers.settle(
            at: cache, within: CallLimit(deadline: cache.now + releaseTime, ignoresCancellation: true))
        await cache.host.leave(timeout: timeout, limit: limit)
        cache.namespaceStates.waits.shutDown()
        cache.host.stop()
        cache.eventFeed.finish()
        cache.subscriptions.finish()
    }
}

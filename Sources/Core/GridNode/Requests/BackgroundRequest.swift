package import GridDeterminism
package import GridReplication

/// One of a series of requests that a member sends while no task waits for them.
package struct BackgroundRequest: Sendable {
    package let request: CacheRequest
    /// How long the member waits before it sends the request.
    package let delay: Duration
    /// Takes the answer and the member's time, and returns the next request, if any.
    ///
    /// It runs on a thread of the node, so it must neither block nor call the node. It must end the series on
    /// ``OperationFailure/shuttingDown``.
    package let next: @Sendable (CacheAnswer, WallTime) -> BackgroundRequest?

    package init(
        _ request: CacheRequest, after delay: Duration = .zero,
        next: @escaping @Sendable (CacheAnswer, WallTime) -> BackgroundRequest?
    ) {
        (self.request, self.delay, self.next) = (request, delay, next)
    }
}

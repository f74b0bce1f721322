package import GridDeterminism
package import GridDriver
package import GridLink
package import GridMembership
package import GridNode
package import GridReplication
internal import GridRuntime
package import GridSnapshot
package import GridTLS
package import GridVersioning

/// What runs the node behind a ``GridCache``: threads and sockets in production, a simulated cluster in tests.
///
/// Everything here may be called from any thread.
package protocol NodeHost: AnyObject, Sendable {
    var identity: LinkIdentity { get }
    var replica: Replica { get }
    /// The clock that decides what has expired.
    var clock: MemberClock { get }
    /// The members and the state of the node, as of the last change.
    var overview: NodeOverview { get }
    /// Whether the node was stopped.
    var isStopped: Bool { get }
    /// Why the node does not listen although it was started, in a sentence.
    var listeningProblem: String? { get }
    var snapshots: SnapshotService? { get }

    /// Calls `observer` with every membership change from now on.
    func observeMembers(_ observer: @escaping @Sendable (MemberChange) -> Void)

    /// Waits until the node knows what it owns, and has seen its initial members.
    ///
    /// - Returns: `false` when the node was stopped, the task cancelled, or `timeout` over before that.
    func waitUntilReady(within timeout: Duration) async -> Bool

    /// Stores a value on the calling thread without copying it first, if no other copy is needed before it is acknowledged.
    ///
    /// - Returns: the version of the write, or `nil`, having done nothing, when other nodes are needed.
    func storeLocally(
        _ value: Span<UInt8>, forKey key: Span<UInt8>, expiry: WallTime?,
        _ concern: GridReplication.WriteConcern
    ) throws(OperationFailure) -> Version?

    /// Makes a change on the calling thread if it needs no other node; otherwise it does nothing, and returns `nil`.
    func changeLocally(_ request: CacheRequest) -> CacheAnswer?

    /// Carries a request out, unless its ticket is withdrawn first.
    ///
    /// `completion` is called at most once, on whatever thread has the answer, and for certain while the ticket is awaited.
    func submit(
        _ request: CacheRequest, holding ticket: RequestTicket,
        _ completion: @escaping @Sendable (CacheAnswer) -> Void)

    /// The same for a transaction over several primaries, which can be withdrawn until its commit.
    func submit(
        _ transaction: CrossSlotTransaction, holding ticket: RequestTicket,
        _ completion: @escaping @Sendable (CrossSlotTransaction.Outcome) -> Void)

    /// The same for a cluster query.
    func submit(
        _ clusterQuery: ClusterQuery, holding ticket: RequestTicket,
        _ completion: @escaping @Sendable (Result<ClusterQueryResults, OperationFailure>) -> Void
    )

    /// Sends a series of requests, and returns at once.
    func send(_ background: BackgroundRequest)

    /// Gives a message to the observers at all members, at most once and after the writes before it.
    func publish(_ message: ChannelMessage)

    /// Calls `observer` with every published message from now on; it must not use the host.
    func observeChannels(_ observer: MessageInbox.Observer)

    /// Calls `body` after `delay`, also when the node has stopped by then; it must not use the host.
    ///
    /// - Returns: a closure that cancels the call.
    func schedule(after delay: Duration, _ body: @escaping @Sendable () -> Void) -> @Sendable () -> Void

    /// Makes an executor for tasks that have to keep up with the clock; `nil` leaves them on that of their caller.
    func makeDedicatedExecutor(named name: String) -> (any TaskExecutor)?

    /// Waits for an alarm that a message of another member may ring.
    func waitForInvalidation(_ alarm: Alarm) async

    /// Reloads the node's credential files, if it has any.
    ///
    /// - Throws: ``CredentialProblem`` when they cannot be used; the node keeps what it has.
    func reloadCredentials() throws(CredentialProblem)

    /// Leaves the cluster: tells the others, and returns when they know or `timeout` is over.
    ///
    /// While the handoff makes progress, the timeout begins anew, up to the `limit`.
    func leave(timeout: Duration, limit: Duration) async

    /// Ends the node; what is under way fails.
    func stop()

    /// Called when the ``GridCache`` is deinitialized.
    func cacheWasReleased()
}

extension NodeHost {
    /// Why the node is not ready, as far as it can tell without asking the others; `nil` if it is ready.
    package var localObstacleToReadiness: String? {
        ReadinessRules.obstacle(in: overview, of: replica, at: identity.address)
    }

    /// Runs a cluster query that nobody withdraws; `completion` is called exactly once.
    package func perform(
        _ clusterQuery: ClusterQuery,
        _ completion: @escaping @Sendable (Result<ClusterQueryResults, OperationFailure>) -> Void
    ) {
        submit(clusterQuery, holding: RequestTicket(), completion)
    }

    /// Waits for an alarm that a message of another member may ring, but no longer than `limit`.
    func waitForInvalidation(_ alarm: Alarm, atMost limit: Duration) async {
        let cancel = schedule(after: limit) { alarm.ring() }
        await waitForInvalidation(alarm)
        cancel()
    }

    /// A simulated host needs no executor, because a busy cooperative pool does not advance virtual time.
    package func makeDedicatedExecutor(named name: String) -> (any TaskExecutor)? { nil }

    /// A simulated host saves no snapshots.
    package var snapshots: SnapshotService? { nil }

    /// A simulated host has no credentials.
    package func reloadCredentials() throws(CredentialProblem) {}
}

/// The clock by which a ``GridCache`` judges expiry and the leases of near copies.
///
/// It is an enumeration rather than a part of ``NodeHost``, so that a local read in production calls the system's clock
/// directly.
package enum MemberClock: Sendable {
    case system
    /// Returns the clocks of a simulated member, when its process runs.
    case simulated(@Sendable () -> Moment)

    /// `nil` for the system's clocks, which are read only as far as they are needed.
    var simulatedNow: Moment? { if case .simulated(let now) = self { now() } else { nil } }
}

extension Replica {
    /// The near copy of a key that may be served now; this usually needs only one precise clock reading.
    func nearCopy(ofKey key: Span<UInt8>, by clock: MemberClock) -> FoundEntry? {
        if let now = clock.simulatedNow { return nearCopy(ofKey: key, at: now) }
        return nearCopy(ofKey: key, at: SystemClock().coarseMonotonic) { hasPassed($0) }
    }
}

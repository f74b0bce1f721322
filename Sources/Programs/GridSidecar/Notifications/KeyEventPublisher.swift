import GridCollections
import GridCommands
import GridDeterminism
import GridDriver
import GridIdentity
import GridLink
import GridNode
import GridPlacement
import GridReplication
import GridRuntime

/// Publishes the keyspace notifications that this node is responsible for; any thread may use it.
///
/// Owners remove an expired key at different moments, and a new primary may never receive it. So during a rebalance every node
/// that holds a key publishes its expiry, as well as the expiries from just before, and receivers drop the duplicates.
final class KeyEventPublisher: Sendable {
    private struct State {
        var withheld = WithheldExpiries()
        var isReviewDue = false
        /// The members that the last events went to, if those were slow to take them.
        var congested: Recipients?
    }

    private static let reviewInterval = Duration.milliseconds(250)

    // A weak reference, because `KeyEvents` retains its publisher.
    private let events: @Sendable () -> KeyEvents?
    // A weak reference to the driver, not to the replica: one weak reference would slow every retain and release of the replica.
    private let node: @Sendable () -> NodeDriver?
    private let topology: @Sendable () -> ClusterTopology?
    private let router: MessageRouter
    /// Held while events are on their way to the router, which keeps them in order.
    private let state = Locked(State())

    /// `directory` is `nil` unless the node is in Redis Cluster mode.
    init(of events: KeyEvents, on node: NodeDriver, _ router: MessageRouter, directory: ClusterDirectory?) {
        self.router = router
        self.events = { [weak events] in events }
        self.node = { [weak node] in node }
        topology = { [weak directory] in directory?.topology }
    }

    /// Schedules the publication of pending events.
    func wake() { _ = node()?.planes[0].loop.submit { self.publishDue() } }

    /// Publishes the pending events; returns whether the sweep may expire more keys.
    func admitsExpiries() -> Bool {
        publishDue()
        return state.withLock { state in
            if let slow = state.congested, node()?.replica.publications.isCongested(for: slow) != true {
                state.congested = nil
            }
            return state.congested == nil
        }
    }

    /// Holds messages back until the write that the calling loop is making has reached the outboxes.
    ///
    /// The store reports a new key in the middle of its write, which the first loop could otherwise overtake. The node itself
    /// tracks the writes of other threads.
    func awaitCurrentWrite() {
        guard let node = node(), let loop = node.planes.first(where: \.loop.isCurrent)?.loop else { return }
        let writes = node.replica.directWrites
        let write = writes.begin()
        loop.runAtIterationEnd { writes.end(write) }
    }

    /// Publishes the pending events; returns their recipients if the source of the events should wait for those.
    @discardableResult
    func publishDue() -> Recipients? {
        guard let events = events(), !events.selection.isEmpty || events.isPending else { return nil }
        return state.withLock { state in
            guard events.isPending || !state.withheld.isEmpty, let node = node() else { return nil }
            let (topology, queue) = (topology(), node.replica.publications)
            var congested: Recipients?
            for due in takeDue(from: events, at: node, &state) {
                // Redis Cluster clients subscribe at every master, so only the key's master delivers the event.
                let master = topology.map { $0.remoteMaster(of: due.slot)?.node ?? node.identity.node }
                let recipients = router.publish(due.message, to: master, isPaced: due.isOfCommand).recipients
                if let recipients, queue.isCongested(for: recipients) { congested = recipients }
            }
            state.congested = congested ?? state.congested
            return congested
        }
    }

    private func takeDue(from events: KeyEvents, at node: NodeDriver, _ state: inout State)
        -> [KeyEvents.Message]
    {
        let (replica, now) = (node.replica, SystemClock().coarseMonotonic)
        let ownership = replica.ownership
        // Only the primary of a synced slot publishes new keys, because a key that arrives by handoff is new to this node only.
        let messages = events.takeMessages { ownership.isPrimary(of: $0) && replica.isSynced($0) }
        func isOthers(_ due: KeyEvents.Message) -> Bool {
            due.message.identity != nil && !ownership.isPrimary(of: due.slot)
        }
        guard !state.withheld.isEmpty || messages.contains(where: isOthers) else { return messages }
        guard !replica.isRebalancing(at: now) else { return state.withheld.takeAll(at: now) + messages }
        state.withheld.append(messages.filter(isOthers), at: now)
        if !state.withheld.isEmpty, !exchange(&state.isReviewDue, with: true) {
            scheduleReview(on: node.loops[0])
        }
        return messages.filter { !isOthers($0) }
    }

    private func scheduleReview(on loop: EventLoop) {
        loop.submit {
            _ = loop.schedule(after: Self.reviewInterval) { isDue in
                self.state.withLock { $0.isReviewDue = false }
                if isDue { self.publishDue() }
            }
        }
    }
}

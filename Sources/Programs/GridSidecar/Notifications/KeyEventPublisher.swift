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

/// Publishes the keyspace notifications that this node is responsible for, on its first loop.
///
/// Owners remove an expired key at different moments, and a new primary may never receive it. So during a rebalance every node
/// that holds a key publishes its expiry, as well as the expiries from just before, and receivers drop the duplicates.
final class KeyEventPublisher: Sendable {
    private typealias Message = (slot: KeySlot, message: ChannelMessage)

    /// Expiry events that the primary should publish, kept in case it leaves or fails before it does.
    private struct Withheld {
        var groups: ArraySlice<(messages: [Message], byteCount: Int, endsAt: Instant)> = []
        var byteCount = 0
        var isReviewDue = false
    }

    /// Longer than the gap between two owners' expiry sweeps, and than the last steps of a leaving node.
    private static let withholdingTime = Duration.seconds(5)
    private static let reviewInterval = Duration.milliseconds(250)
    private static let maximumByteCount = 8 << 20

    // A weak reference, because `KeyEvents` retains its publisher.
    private let events: @Sendable () -> KeyEvents?
    // A weak reference to the driver, not to the replica: one weak reference would slow every retain and release of the replica.
    private let node: @Sendable () -> NodeDriver?
    private let topology: @Sendable () -> ClusterTopology?
    private let withheld = Locked(Withheld())

    /// `directory` is `nil` unless the node is in Redis Cluster mode.
    init(of events: KeyEvents, on node: NodeDriver, directory: ClusterDirectory?) {
        self.events = { [weak events] in events }
        self.node = { [weak node] in node }
        topology = { [weak directory] in directory?.topology }
    }

    /// Schedules the publication of pending events; callable from any thread.
    func wake() { _ = node()?.planes[0].loop.submit { self.publishDue() } }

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

    private func publishDue() {
        guard let node = node(), let events = events() else { return }
        let (replica, loop) = (node.replica, node.planes[0].loop)
        let ownership = replica.ownership
        // Only the primary of a synced slot publishes new keys, because a key that arrives by handoff is new to this node only.
        var messages = events.takeMessages { ownership.isPrimary(of: $0) && replica.isSynced($0) }
        if replica.isRebalancing(at: loop.now) {
            messages = takeWithheld(at: loop.now) + messages
        } else {
            func isOthers(_ told: Message) -> Bool {
                told.message.identity != nil && !ownership.isPrimary(of: told.slot)
            }
            withhold(messages.filter(isOthers), on: loop)
            messages.removeAll(where: isOthers)
        }
        let topology = topology()
        for (slot, message) in messages {
            // Redis Cluster clients subscribe at every master, so only the key's master delivers the event.
            let master = topology.map { $0.remoteMaster(of: slot)?.node ?? node.identity.node }
            node.planes[0].publish(message, to: master)
        }
    }

    private func takeWithheld(at now: Instant) -> [Message] {
        withheld.withLock { withheld in
            withheld.byteCount = 0
            return exchange(&withheld.groups, with: []).filter { now < $0.endsAt }.flatMap(\.messages)
        }
    }

    private func withhold(_ messages: [Message], on loop: EventLoop) {
        let now = loop.now
        let byteCount = messages.reduce(0) { $0 + $1.message.channel.count + $1.message.content.count + 128 }
        let needsReview = withheld.withLock { withheld in
            if !messages.isEmpty { withheld.groups.append((messages, byteCount, now + Self.withholdingTime)) }
            withheld.byteCount += byteCount
            while let oldest = withheld.groups.first,
                oldest.endsAt <= now || withheld.byteCount > Self.maximumByteCount
            {
                withheld.byteCount -= withheld.groups.removeFirst().byteCount
            }
            return !withheld.groups.isEmpty && !exchange(&withheld.isReviewDue, with: true)
        }
        guard needsReview else { return }
        _ = loop.schedule(after: Self.reviewInterval) { isDue in
            self.withheld.withLock { $0.isReviewDue = false }
            if isDue { self.publishDue() }
        }
    }
}

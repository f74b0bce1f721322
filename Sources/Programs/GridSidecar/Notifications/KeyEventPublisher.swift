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

/// Publishes the events of keys for which this node speaks, on its first loop.
///
/// Owners remove an expired key at different moments, and a new primary may never get it. So while slots move every node that
/// holds a key tells of its expiry, also of those just before, and receivers drop the repetitions.
final class KeyEventPublisher: Sendable {
    private typealias Message = (slot: KeySlot, message: ChannelMessage)

    /// Expiries that are the primary's to tell, unless it goes first.
    private struct Withheld {
        var groups: ArraySlice<(messages: [Message], byteCount: Int, endsAt: Instant)> = []
        var byteCount = 0
        var isReviewDue = false
    }

    /// Longer than the sweeps of two owners are apart, and than a leaving node takes for its last steps.
    private static let withholdingTime = Duration.seconds(5)
    private static let reviewInterval = Duration.milliseconds(250)
    private static let maximumByteCount = 8 << 20

    // The events keep their publisher.
    private let events: @Sendable () -> KeyEvents?
    // Not the replica itself: one weak reference makes every count of its references slow.
    private let node: @Sendable () -> NodeDriver?
    private let topology: @Sendable () -> ClusterTopology?
    private let withheld = Locked(Withheld())

    /// `directory` is given if clients take the nodes for a Redis Cluster.
    init(of events: KeyEvents, on node: NodeDriver, directory: ClusterDirectory?) {
        self.events = { [weak events] in events }
        self.node = { [weak node] in node }
        topology = { [weak directory] in directory?.topology }
    }

    /// Has what waits published soon; from any thread.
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
        // What is being handed over is new to this node only.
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
            // Clients of Redis Cluster subscribe at every master, so only that of the key tells them.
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

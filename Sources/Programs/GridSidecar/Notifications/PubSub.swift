import GridCollections
import GridCommands
import GridDeterminism
import GridDriver
import GridIdentity
import GridMembership
import GridNode
import GridReplication
import GridRuntime

/// What connections ask of pub/sub: publishing with back-pressure, and changes of subscriptions that all members know; thread-safe.
final class PubSub: @unchecked Sendable {
    // `@unchecked Sendable`: the variables are used on the first loop only.

    private static let pollInterval = Duration.milliseconds(1)

    let keyEvents: KeyEventPublisher

    private let node: NodeDriver
    private let hub: ChannelHub
    private let router: MessageRouter
    private let exchange: ReportExchange
    private var waits = DeliveryWaits()
    private var isPollDue = false

    init(
        of node: NodeDriver, _ hub: ChannelHub, _ router: MessageRouter, _ exchange: ReportExchange,
        keyEvents: KeyEventPublisher
    ) {
        (self.node, self.hub, self.router, self.exchange) = (node, hub, router, exchange)
        self.keyEvents = keyEvents
    }

    // MARK: Publishing

    /// Publishes messages, and calls `completion` on `loop`, which the caller is on, as soon as it may publish more.
    ///
    /// `completion` gets the number of subscribers of the last message.
    func publish(_ messages: [ChannelMessage], on loop: EventLoop, _ completion: @escaping (Int) -> Void) {
        // The store may have caused events in the client's last command.
        keyEvents.publishDue()
        var (count, congested) = (0, Recipients?.none)
        for message in messages {
            let (receiverCount, recipients) = router.publish(message, isPaced: true)
            if let recipients, node.replica.publications.isCongested(for: recipients) {
                congested = recipients
            }
            count = receiverCount
        }
        resume(after: congested, on: loop) { completion(count) }
    }

    /// The same for the keyspace events that a command has just caused.
    func publishKeyEvents(on loop: EventLoop, _ completion: @escaping () -> Void) {
        resume(after: keyEvents.publishDue(), on: loop, completion)
    }

    private func resume(after congested: Recipients?, on loop: EventLoop, _ completion: @escaping () -> Void)
    {
        guard let congested else { return completion() }
        let resumption = Resumption(run: completion)
        node.replica.publications.resume(whenUncongestedFor: congested) { loop.submit { resumption.run() } }
    }

    // MARK: Subscribing

    /// Tells the other members of changed subscriptions, and calls `completion` on any thread when they know.
    ///
    /// With `awaitsMessages` it also waits for the messages that were counted before. Then it removes the retired subscriptions.
    func announce(
        _ topics: [Topic], of id: Int64, awaitsMessages: Bool, _ completion: @escaping @Sendable () -> Void
    ) {
        guard awaitsMessages else {
            return exchange.announce(topics) { [hub] in
                hub.removeRetired(topics, of: id)
                completion()
            }
        }
        let own = MessagePosition(
            stream: node.replica.publications.stream, number: router.lastCounted(for: nil))
        exchange.announce(topics) { [self] in
            let loop = node.loops[0]
            guard loop.isCurrent else { return completion() }
            let awaited = exchange.countedMessages + [.init(member: node.replica.node, position: own)]
            waits.append(awaited, at: loop.now) { [hub] in
                hub.removeRetired(topics, of: id)
                completion()
            }
            endWaits(on: loop)
        }
    }

    private func endWaits(on loop: EventLoop) {
        let replica = node.replica
        let ended = waits.takeEnded(at: loop.now) { awaited in
            !replica.inbox.hasDelivered(through: awaited.position)
                && (awaited.member == replica.node
                    || node.overview.members.contains { $0.id == awaited.member && $0.state == .alive })
        }
        for completion in ended { completion() }
        guard !waits.isEmpty, !Swift.exchange(&isPollDue, with: true) else { return }
        _ = loop.schedule(after: Self.pollInterval) { [self] isDue in
            isPollDue = false
            if isDue { endWaits(on: loop) }
        }
    }
}

/// Carries a closure to another thread, which passes it back to its own loop.
private struct Resumption: @unchecked Sendable {
    // `@unchecked Sendable`: it is run only on the loop that made it.
    let run: () -> Void
}

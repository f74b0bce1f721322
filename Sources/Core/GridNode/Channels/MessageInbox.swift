private import GridCollections
private import GridDeterminism
package import GridReplication

/// Passes the messages for this node to its subscribers, once each and in the order of their publisher; usable from any thread.
///
/// A batch can arrive twice, and on any data plane, when its sender changes the route. So the messages of one publisher are
/// delivered within the lock that decides whether they are new.
package final class MessageInbox: Sendable {
    /// What serves the subscribers.
    package struct Observer: Sendable {
        package let hasSubscribers: @Sendable () -> Bool
        package let deliver: @Sendable (NumberedMessage) -> Void

        /// Both closures run on any thread; `deliver` must be brief and must not use the inbox.
        package init(
            hasSubscribers: @escaping @Sendable () -> Bool = { true },
            deliver: @escaping @Sendable (NumberedMessage) -> Void
        ) {
            (self.hasSubscribers, self.deliver) = (hasSubscribers, deliver)
        }
    }

    private final class Publisher: Sendable {
        let stream: UInt64
        let deliveredNumber = Locked<UInt64>(0)

        init(stream: UInt64) { self.stream = stream }
    }

    private struct Delivery: Sendable {
        var observers: [Observer] = []
        var isWanted: @Sendable (ChannelMessage) -> Bool = { _ in true }

        func deliver(_ numbered: NumberedMessage) {
            guard isWanted(numbered.message) else { return }
            for observer in observers { observer.deliver(numbered) }
        }
    }

    /// Beyond so many processes, the one that has been quiet for longest is forgotten.
    private static let maximumPublisherCount = 4_096

    private let delivery = Locked(Delivery())
    /// The one that has delivered last is at the end.
    private let publishers = Locked<[Publisher]>([])

    package func add(_ observer: Observer) { delivery.withLock { $0.observers.append(observer) } }

    /// Drops the messages that `isWanted` rejects; it is asked once for each, on any thread.
    package func filter(by isWanted: @escaping @Sendable (ChannelMessage) -> Bool) {
        delivery.withLock { $0.isWanted = isWanted }
    }

    /// Whether the messages for this node up to `position` have been delivered.
    package func hasDelivered(through position: MessagePosition) -> Bool {
        let publisher = publishers.withLock { $0.last { $0.stream == position.stream } }
        return position.number <= publisher?.deliveredNumber.withLock { $0 } ?? 0
    }

    var hasSubscribers: Bool { delivery.withLock { $0.observers }.contains { $0.hasSubscribers() } }

    /// Delivers those of the messages, which are in ascending order, that are new.
    func deliver(_ messages: [NumberedMessage], of stream: UInt64) {
        guard !messages.isEmpty else { return }
        let delivery = delivery.withLock { $0 }
        publisher(of: stream).deliveredNumber.withLock { delivered in
            for message in messages
            where message.number > delivered || PlantedDefect.repeatedMessage.isPlanted {
                delivered = message.number
                delivery.deliver(message)
            }
        }
    }

    private func publisher(of stream: UInt64) -> Publisher {
        publishers.withLock { publishers in
            let known = publishers.lastIndex { $0.stream == stream }.map { publishers.remove(at: $0) }
            if publishers.count == Self.maximumPublisherCount { publishers.removeFirst() }
            publishers.append(known ?? Publisher(stream: stream))
            return publishers[publishers.count - 1]
        }
    }
}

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

    /// Beyond so many processes, the one that has been quiet for longest is forgotten.
    private static let maximumPublisherCount = 4_096

    private let observers = Locked<[Observer]>([])
    /// The one that has delivered last is at the end.
    private let publishers = Locked<[Publisher]>([])

    package func add(_ observer: Observer) { observers.withLock { $0.append(observer) } }

    /// Whether the messages for this node up to `position` have been delivered.
    package func hasDelivered(through position: MessagePosition) -> Bool {
        let publisher = publishers.withLock { $0.last { $0.stream == position.stream } }
        return position.number <= publisher?.deliveredNumber.withLock { $0 } ?? 0
    }

    var hasSubscribers: Bool { observers.withLock { $0 }.contains { $0.hasSubscribers() } }

    /// Delivers those of the messages, which are in ascending order, that are new.
    func deliver(_ messages: [NumberedMessage], of stream: UInt64) {
        guard !messages.isEmpty else { return }
        let observers = observers.withLock { $0 }
        publisher(of: stream).deliveredNumber.withLock { delivered in
            for message in messages
            where message.number > delivered || PlantedDefect.repeatedMessage.isPlanted {
                delivered = message.number
                for observer in observers { observer.deliver(message) }
            }
        }
    }

    /// Delivers the message of an earlier release, which sends nothing twice.
    func deliver(unnumbered message: ChannelMessage) {
        let numbered = NumberedMessage(number: 0, reportNumber: NumberedMessage.anyReport, message: message)
        for observer in observers.withLock({ $0 }) { observer.deliver(numbered) }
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

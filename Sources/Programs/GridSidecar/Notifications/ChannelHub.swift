import GridCollections
import GridCommands
import GridReplication

/// The channel and pattern subscriptions of this node's clients; thread-safe.
///
/// A message is counted when it is published, and delivered later. So that the two agree, a subscription gets no message that
/// was counted before it began, and one that is *retired* is not counted any more but still gets messages.
final class ChannelHub: Sendable {
    /// Receives a message on any thread, with the pattern that it matched or `nil` for a channel subscription.
    typealias Receiver = @Sendable (_ message: ChannelMessage, _ pattern: GlobPattern?) -> Void

    private struct Subscription {
        let receiver: Receiver
        /// The first ``State/version`` that includes it.
        let version: UInt64
        var isRetired = false
    }

    /// The subscriptions of one topic, by the ID of their connection.
    private struct Listeners {
        private(set) var subscriptions: [Int64: Subscription] = [:]
        /// How many are not retired.
        private(set) var count = 0

        mutating func update(_ id: Int64, _ change: (inout Subscription?) -> Void) {
            if subscriptions[id]?.isRetired == false { count -= 1 }
            change(&subscriptions[id])
            if subscriptions[id]?.isRetired == false { count += 1 }
        }
    }

    private struct State {
        var channels: [Topic: Listeners] = [:]
        var patterns: [GlobPattern: Listeners] = [:]
        /// Rises with each subscription and each report.
        var version: UInt64 = 0

        mutating func update(_ topic: Topic, of id: Int64, _ change: (inout Subscription?) -> Void) {
            func update(_ listeners: inout Listeners?) {
                var changed = listeners.take() ?? Listeners()
                changed.update(id, change)
                if !changed.subscriptions.isEmpty { listeners = changed }
            }
            if topic.kind == .pattern {
                update(&patterns[GlobPattern(topic.name)])
            } else {
                update(&channels[topic])
            }
        }

        func forEachMatch(of channel: Topic, _ body: (Listeners, GlobPattern?) -> Void) {
            if let listeners = channels[channel] { body(listeners, nil) }
            guard channel.kind == .channel else { return }
            let name = channel.name
            for (pattern, listeners) in patterns where pattern.matches(name.span) { body(listeners, pattern) }
        }
    }

    private let state = Locked(State())

    /// Applies the subscription changes of the connection whose ID is `number`.
    ///
    /// With `retiring`, the subscriptions that end are only retired, until ``removeRetired(_:of:)``.
    func apply(
        _ changes: [SubscriptionChange], of number: Int64, retiring: Bool = false,
        _ receiver: @escaping Receiver
    ) {
        state.withLock { state in
            state.version += 1
            let version = state.version
            for change in changes {
                state.update(change.topic, of: number) { subscription in
                    guard change.isListening || retiring else { return subscription = nil }
                    if change.isListening, subscription == nil {
                        subscription = Subscription(receiver: receiver, version: version)
                    }
                    subscription?.isRetired = !change.isListening
                }
            }
        }
    }

    func removeRetired(_ topics: [Topic], of number: Int64) {
        state.withLock { state in
            for topic in topics { state.update(topic, of: number) { if $0?.isRetired == true { $0 = nil } } }
        }
    }

    /// Delivers a message to every matching subscription that had begun at `version`, and returns their number.
    @discardableResult
    func deliver(_ message: ChannelMessage, countedAt version: UInt64 = .max) -> Int {
        var receivers: [(receive: Receiver, pattern: GlobPattern?)] = []
        state.withLock { state in
            state.forEachMatch(of: Topic(of: message)) { listeners, pattern in
                for subscription in listeners.subscriptions.values where subscription.version <= version {
                    receivers.append((subscription.receiver, pattern))
                }
            }
        }
        for receiver in receivers { receiver.receive(message, receiver.pattern) }
        return receivers.count
    }

    /// How many subscriptions a message to the channel is for, and the version to deliver it with.
    func countReceivers(of channel: Topic) -> (count: Int, version: UInt64) {
        state.withLock { state in
            var count = 0
            state.forEachMatch(of: channel) { listeners, _ in count += listeners.count }
            return (count, state.version)
        }
    }

    /// The number for a report whose counts have been read; other members return it with the messages that they count by it.
    func makeReportNumber() -> UInt64 {
        state.withLock { state in
            state.version += 1
            return state.version
        }
    }

    var isEmpty: Bool { state.withLock { $0.channels.isEmpty && $0.patterns.isEmpty } }

    /// The channels or patterns of a kind that have at least one subscriber.
    func channels(_ kind: Topic.Kind) -> [[UInt8]] {
        state.withLock { state in
            kind == .pattern
                ? state.patterns.compactMap { $1.count > 0 ? $0.bytes : nil }
                : state.channels.compactMap { $0.kind == kind && $1.count > 0 ? $0.name : nil }
        }
    }

    var topics: Set<Topic> {
        state.withLock { Set($0.channels.keys).union($0.patterns.keys.map { Topic(.pattern, $0.bytes) }) }
    }

    func listenerCount(of topic: Topic) -> Int {
        state.withLock {
            (topic.kind == .pattern ? $0.patterns[GlobPattern(topic.name)] : $0.channels[topic])?.count
        }
            ?? 0
    }

    var patternCount: Int { channels(.pattern).count }
}

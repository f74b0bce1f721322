import GridCollections
import GridCommands
import GridReplication

/// The channel and pattern subscriptions of this node's clients; thread-safe.
final class ChannelHub: Sendable {
    /// Receives a message on any thread, with the pattern that it matched or `nil` for a channel subscription.
    typealias Receiver = @Sendable (_ message: ChannelMessage, _ pattern: GlobPattern?) -> Void

    private struct State {
        var channels: [Topic: [Int64: Receiver]] = [:]
        var patterns: [GlobPattern: [Int64: Receiver]] = [:]
    }

    private let state = Locked(State())

    /// Applies the subscription changes of the connection whose ID is `number`.
    func apply(_ changes: [SubscriptionChange], of number: Int64, _ receiver: @escaping Receiver) {
        state.withLock { state in
            for change in changes {
                let receiver = change.isListening ? receiver : nil
                guard change.topic.kind == .pattern else {
                    state.channels[change.topic, default: [:]][number] = receiver
                    if state.channels[change.topic]?.isEmpty == true { state.channels[change.topic] = nil }
                    continue
                }
                let pattern = GlobPattern(change.topic.name)
                state.patterns[pattern, default: [:]][number] = receiver
                if state.patterns[pattern]?.isEmpty == true { state.patterns[pattern] = nil }
            }
        }
    }

    /// Delivers a message to every matching subscription, and returns their number.
    @discardableResult
    func deliver(_ message: ChannelMessage) -> Int {
        let receivers = receivers(of: Topic(of: message))
        for receiver in receivers { receiver.receive(message, receiver.pattern) }
        return receivers.count
    }

    /// How many subscriptions a message to the channel would be delivered to.
    func receiverCount(of channel: Topic) -> Int { receivers(of: channel).count }

    private func receivers(of channel: Topic) -> [(receive: Receiver, pattern: GlobPattern?)] {
        state.withLock { state in
            var receivers = (state.channels[channel] ?? [:]).values.map {
                (receive: $0, pattern: GlobPattern?.none)
            }
            guard channel.kind == .channel else { return receivers }
            let name = channel.name
            for (pattern, listeners) in state.patterns where pattern.matches(name.span) {
                receivers += listeners.values.map { (receive: $0, pattern: pattern) }
            }
            return receivers
        }
    }

    /// The channels or patterns of a kind that have at least one subscriber.
    func channels(_ kind: Topic.Kind) -> [[UInt8]] {
        state.withLock { state in
            kind == .pattern
                ? state.patterns.keys.map(\.bytes)
                : state.channels.keys.filter { $0.kind == kind }.map(\.name)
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

    var patternCount: Int { state.withLock { $0.patterns.count } }
}

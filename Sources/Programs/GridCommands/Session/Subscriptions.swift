package import GridReplication

/// A channel, pattern or shard channel that a client can subscribe to.
package struct Topic: Hashable, Sendable {
    /// The kind of subscription; the raw value is the prefix of its command and message names, as in `psubscribe` and `pmessage`.
    package enum Kind: String, Hashable, Sendable {
        case channel = ""
        /// Every channel whose name matches.
        case pattern = "p"
        case shardChannel = "s"
    }

    package let kind: Kind
    package let name: [UInt8]

    package init(_ kind: Kind, _ name: [UInt8]) { (self.kind, self.name) = (kind, name) }

    /// The channel of a message.
    package init(of message: ChannelMessage) {
        self.init(message.isSharded ? .shardChannel : .channel, message.channel)
    }
}

/// A client's subscribing to a topic, or unsubscribing from it.
package struct SubscriptionChange: Hashable, Sendable {
    package let topic: Topic
    package let isListening: Bool

    package init(topic: Topic, isListening: Bool) { (self.topic, self.isListening) = (topic, isListening) }
}

/// The pub/sub subscriptions of one client.
struct Subscriptions: Hashable, Sendable {
    private(set) var topics: Set<Topic> = []
    private(set) var shardChannelCount = 0

    var isEmpty: Bool { topics.isEmpty }

    /// Returns the count for a subscribe or unsubscribe reply: of shard channels for that kind, otherwise of channels and patterns.
    func count(beside kind: Topic.Kind) -> Int {
        kind == .shardChannel ? shardChannelCount : topics.count - shardChannelCount
    }

    func topics(of kind: Topic.Kind) -> [Topic] { topics.filter { $0.kind == kind } }

    /// Subscribes or unsubscribes the client; returns `false` if it was already in that state.
    mutating func apply(_ change: SubscriptionChange) -> Bool {
        guard change.isListening ? topics.insert(change.topic).inserted : topics.remove(change.topic) != nil
        else {
            return false
        }
        if change.topic.kind == .shardChannel { shardChannelCount += change.isListening ? 1 : -1 }
        return true
    }

    /// Unsubscribes the client from all topics; returns one change for each.
    mutating func removeAll() -> [SubscriptionChange] {
        defer { self = Subscriptions() }
        return topics.map { SubscriptionChange(topic: $0, isListening: false) }
    }
}

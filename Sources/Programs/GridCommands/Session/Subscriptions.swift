package import GridReplication

/// What a client can listen to.
package struct Topic: Hashable, Sendable {
    /// The raw value begins the names of its commands and messages.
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

/// A client begins to listen to something, or ends it.
package struct SubscriptionChange: Hashable, Sendable {
    package let topic: Topic
    package let isListening: Bool

    package init(topic: Topic, isListening: Bool) { (self.topic, self.isListening) = (topic, isListening) }
}

/// What one client listens to.
struct Subscriptions: Hashable, Sendable {
    private(set) var topics: Set<Topic> = []
    private(set) var shardChannelCount = 0

    var isEmpty: Bool { topics.isEmpty }

    /// What a confirmation tells: shard channels are counted apart from the rest.
    func count(beside kind: Topic.Kind) -> Int {
        kind == .shardChannel ? shardChannelCount : topics.count - shardChannelCount
    }

    func topics(of kind: Topic.Kind) -> [Topic] { topics.filter { $0.kind == kind } }

    /// Makes a change; returns whether it is one.
    mutating func apply(_ change: SubscriptionChange) -> Bool {
        guard change.isListening ? topics.insert(change.topic).inserted : topics.remove(change.topic) != nil
        else {
            return false
        }
        if change.topic.kind == .shardChannel { shardChannelCount += change.isListening ? 1 : -1 }
        return true
    }

    /// Ends everything; returns what that changes.
    mutating func removeAll() -> [SubscriptionChange] {
        defer { self = Subscriptions() }
        return topics.map { SubscriptionChange(topic: $0, isListening: false) }
    }
}

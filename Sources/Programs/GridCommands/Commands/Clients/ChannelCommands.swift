private import GridCollections
private import GridNode
import GridReplication

// Pub/sub commands. A message reaches the subscribers at every node of the cluster, at most once.
extension CommandTable {
    static func subscribe(to kind: Topic.Kind) -> CommandHandler {
        { request, client in client.change(request.bytes(from: 1).map { Topic(kind, $0) }, isListening: true)
        }
    }

    /// `UNSUBSCRIBE [channel …]` and its variants: without arguments, ends all subscriptions of this kind.
    static func unsubscribe(from kind: Topic.Kind) -> CommandHandler {
        { request, client in
            let named = request.bytes(from: 1).map { Topic(kind, $0) }
            let topics = named.isEmpty ? client.subscriptions.topics(of: kind) : named
            // The client expects a confirmation even if it has no subscriptions.
            if topics.isEmpty { client.confirm(kind, nil, isListening: false) }
            return client.change(topics, isListening: false)
        }
    }

    static func publish(_ request: RESPRequest, _ client: inout ClientState) throws(CommandError)
        -> CommandOutcome
    {
        let message = ChannelMessage(
            channel: request.bytes(at: 1), content: request.bytes(at: 2),
            isSharded: request.isKeyword("SPUBLISH", at: 0))
        if request.byteCount > RequestSize.smallByteCount { try checkSize(of: message, client) }
        return .administer(.publish(message))
    }

    private static func checkSize(of message: ChannelMessage, _ client: borrowing ClientState)
        throws(CommandError)
    {
        let memberCount = client.facilities.replica?.ownership.addresses.count ?? 1
        let maximum = client.configuration.maximumBroadcastByteCount / max(memberCount - 1, 1)
        guard message.channel.count + message.content.count > maximum else { return }
        throw CommandError(
            "ERR in this container a message to \(memberCount) members may have \(maximum) bytes; store it under a key and publish the key"
        )
    }

    /// `PUBSUB (CHANNELS | SHARDCHANNELS) [pattern]`.
    static func listChannels(of kind: Topic.Kind) -> CommandHandler {
        { request, _ throws(CommandError) in
            guard request.count <= 3 else { throw .syntax }
            return .administer(
                .listChannels(kind, matching: request.count == 3 ? GlobPattern(request.bytes(at: 2)) : nil))
        }
    }

    static func countListeners(of kind: Topic.Kind) -> CommandHandler {
        { request, _ in .administer(.countListeners(request.bytes(from: 2).map { Topic(kind, $0) })) }
    }

    static func countPatterns(_ request: RESPRequest, _ client: inout ClientState) -> CommandOutcome {
        .administer(.countPatterns)
    }
}

extension ClientState {
    /// Subscribes to or unsubscribes from `topics`, and writes a confirmation for each.
    fileprivate mutating func change(_ topics: [Topic], isListening: Bool) -> CommandOutcome {
        var effective: [SubscriptionChange] = []
        for topic in topics {
            let change = SubscriptionChange(topic: topic, isListening: isListening)
            if subscriptions.apply(change) {
                effective.append(change)
                note(change)
            }
            confirm(topic.kind, topic.name, isListening: isListening)
        }
        return effective.isEmpty ? .replied : .resubscribe(effective)
    }

    /// Writes a confirmation, which is a push and not a reply, and so is sent even after `CLIENT REPLY OFF`.
    fileprivate mutating func confirm(_ kind: Topic.Kind, _ name: [UInt8]?, isListening: Bool) {
        if reply.isMuted, !transaction.isExecuting { reply.unmute() }
        reply.beginPush(count: 3)
        reply.writeBulk(kind.rawValue + (isListening ? "subscribe" : "unsubscribe"))
        if let name { reply.writeBulk(name) } else { reply.writeNull() }
        reply.writeInteger(Int64(subscriptions.count(beside: kind)))
    }
}

private import GridCollections
private import GridReplication

// Commands about channels. Messages reach whoever listens at any node of the cluster, at most once.
extension CommandTable {
    static func subscribe(_ request: RESPRequest, _ client: inout ClientState) -> CommandOutcome {
        listen(to: request.bytes(from: 1).map { .channel($0) }, as: "subscribe", &client)
    }

    static func subscribeToPatterns(_ request: RESPRequest, _ client: inout ClientState) -> CommandOutcome {
        listen(to: request.bytes(from: 1).map { .pattern(GlobPattern($0)) }, as: "psubscribe", &client)
    }

    /// `UNSUBSCRIBE [channel …]`: all without one.
    static func unsubscribe(_ request: RESPRequest, _ client: inout ClientState) -> CommandOutcome {
        let named: [Topic] = request.bytes(from: 1).map { .channel($0) }
        return stopListening(
            to: named.isEmpty ? client.subscriptions.channels.map { .channel($0) } : named, as: "unsubscribe",
            &client)
    }

    static func unsubscribeFromPatterns(_ request: RESPRequest, _ client: inout ClientState) -> CommandOutcome
    {
        let named: [Topic] = request.bytes(from: 1).map { .pattern(GlobPattern($0)) }
        return stopListening(
            to: named.isEmpty ? client.subscriptions.patterns.map { .pattern($0) } : named,
            as: "punsubscribe",
            &client)
    }

    private static func listen(
        to topics: [Topic], as word: String, _ client: inout ClientState
    ) -> CommandOutcome {
        client.change(topics.map { SubscriptionChange(topic: $0, isListening: true) }, as: word)
    }

    private static func stopListening(
        to topics: [Topic], as word: String, _ client: inout ClientState
    ) -> CommandOutcome {
        guard topics.isEmpty else {
            return client.change(topics.map { SubscriptionChange(topic: $0, isListening: false) }, as: word)
        }
        // There has to be a reply, even if there is nothing to say.
        client.beginConfirmations()
        client.reply.beginPush(count: 3)
        client.reply.writeBulk(word)
        client.reply.writeNull()
        client.reply.writeInteger(Int64(client.subscriptions.count))
        return .replied
    }

    static func publish(_ request: RESPRequest, _ client: inout ClientState) -> CommandOutcome {
        .administer(
            .publish(ChannelMessage(channel: request.bytes(at: 1), content: request.bytes(at: 2))))
    }

    /// `PUBSUB CHANNELS [pattern]`.
    static func listChannels(
        _ request: RESPRequest, _ client: inout ClientState
    ) throws(CommandError) -> CommandOutcome {
        guard request.count <= 3 else { throw .syntax }
        return .administer(
            .listChannels(matching: request.count == 3 ? GlobPattern(request.bytes(at: 2)) : nil))
    }

    static func countListeners(_ request: RESPRequest, _ client: inout ClientState) -> CommandOutcome {
        .administer(.countListeners(channels: request.bytes(from: 2)))
    }

    static func countPatterns(_ request: RESPRequest, _ client: inout ClientState) -> CommandOutcome {
        .administer(.countPatterns)
    }
}

extension ClientState {
    /// Notes what the client listens to from now on, and confirms each change on its own.
    fileprivate mutating func change(_ changes: [SubscriptionChange], as word: String) -> CommandOutcome {
        beginConfirmations()
        var effective: [SubscriptionChange] = []
        for change in changes {
            if subscriptions.apply(change) { effective.append(change) }
            reply.beginPush(count: 3)
            reply.writeBulk(word)
            reply.writeBulk(change.topic.name)
            reply.writeInteger(Int64(subscriptions.count))
        }
        return effective.isEmpty ? .replied : .resubscribe(effective)
    }

    /// Confirmations are no replies: they come also after `CLIENT REPLY OFF`.
    fileprivate mutating func beginConfirmations() {
        if reply.isMuted, !transaction.isExecuting { reply.unmute() }
    }
}

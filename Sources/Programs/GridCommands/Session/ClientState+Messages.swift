import GridCollections
import GridReplication

/// How pub/sub messages get into the output of a client.
extension ClientState {
    /// Whether a push must be held back, because it would land among the replies of `EXEC` or be discarded with a muted reply.
    var holdsPushesBack: Bool { transaction.isExecuting || reply.isMuted }

    /// Whether the connection may stay open for a moment after its Sentinels have named another master.
    ///
    /// A subscriber sends nothing that could be applied twice. Jedis resends no command, and so fails on a closed connection.
    var followsSwitch: Bool {
        hasSubscribed && reply.version == .two || libraryName.starts(with: "jedis".utf8)
    }

    /// Has the messages that are under way go in front of the next reply.
    mutating func beginUnsubscribing() {
        // No message can go among the replies of `EXEC`, and those of the Sentinel port are not counted.
        guard lateMessages == nil, !transaction.isExecuting, configuration.dialect == .redis else { return }
        lateMessages = LateMessages(before: reply)
    }

    /// Notes a change of the subscriptions, before its confirmation is written.
    mutating func note(_ change: SubscriptionChange) {
        if change.isListening { hasSubscribed = true } else { beginUnsubscribing() }
        lateMessages?.note(change)
    }

    /// Ends all subscriptions, and returns one change for each.
    mutating func unsubscribeFromAll() -> [SubscriptionChange] {
        let changes = subscriptions.removeAll()
        for change in changes { note(change) }
        return changes
    }

    /// Writes a message if the client subscribes to it, or holds it back.
    mutating func write(_ message: ChannelMessage, matching pattern: GlobPattern?) {
        let topic = pattern.map { Topic(.pattern, $0.bytes) } ?? Topic(of: message)
        let isSubscribed = subscriptions.topics.contains(topic)
        if lateMessages?.admits(messageFor: topic, isSubscribed: isSubscribed) == true {
            lateMessages?.writer.write(message, for: topic)
        } else if holdsPushesBack {
            heldPushes.hold(message, matching: pattern)
        } else if isSubscribed {
            reply.write(message, for: topic)
        }
    }

    mutating func endTransaction() {
        transaction = Transaction()
        writeHeldMessages()
    }

    mutating func writeHeldMessages() {
        for (message, pattern) in heldPushes.takeMessages() { write(message, matching: pattern) }
    }

    mutating func writeLateMessages() {
        guard let late = lateMessages.take(), late.writer.byteCount > 0 else { return }
        reply.insert(late.writer, at: late.offset)
    }
}

extension RESPWriter {
    fileprivate mutating func write(_ message: ChannelMessage, for topic: Topic) {
        beginPush(count: topic.kind == .pattern ? 4 : 3)
        writeBulk(topic.kind.rawValue + "message")
        if topic.kind == .pattern { writeBulk(topic.name) }
        writeBulk(message.channel)
        writeBulk(message.content)
    }
}

package import GridCollections
import GridDeterminism
package import GridReplication

/// Commands that were queued, and messages that must not come between their replies.
extension CommandSession {
    /// Begins the next deferred command of the transaction, or ends it.
    mutating func beginDeferredCommand(at now: WallTime) -> SessionStep? {
        if let done = client.transaction.current { client.reply.attributeErrors(to: done) }
        switch client.transaction.next() {
        case nil: client.endTransaction()
        case .replies(let replies): client.reply.append(replies)
        case .command(let request):
            (client.now, client.transactionEvents) = (now, nil)
            do throws(CommandError) {
                return carryOut(try table.begin(request, &client))
            } catch {
                client.reply.writeError(error.message)
            }
        }
        return nil
    }

    /// Returns the messages that a committed script or transaction has yet to publish, when its client has gone.
    package mutating func takeOwedMessages() -> [ChannelMessage] {
        var messages: [ChannelMessage] = []
        if case .administer(.publishCommitted(let committed)) = followUp { messages = committed }
        while let next = client.transaction.next() {
            guard case .command(let request) = next, table.specification(of: request)?.publishes == true,
                case .administer(.publish(let message))? = try? table.begin(request, &client)
            else { continue }
            messages.append(message)
        }
        return messages
    }

    /// Throws away what the command in progress has written, because the client does not want its reply.
    mutating func forgetReply() {
        client.reply.unmute()
        if isWithinCommand { client.reply.mute() } else { client.writeHeldMessages() }
    }

    /// Writes a `MONITOR` line; drops it while a transaction executes or replies are muted.
    package mutating func pushCommand(_ line: String) {
        if !client.holdsPushesBack { client.reply.writeSimpleString(line) }
    }

    /// Writes a pub/sub message; `pattern` is the subscribed pattern that it matched, or `nil` for a channel subscription.
    ///
    /// The message is held back while a transaction executes, and dropped if the client has finished unsubscribing meanwhile.
    package mutating func push(_ message: ChannelMessage, matching pattern: GlobPattern?) {
        client.write(message, matching: pattern)
    }

    /// Whether the client has unsubscribed from something; the driver then takes no output until it calls ``endUnsubscribing()``.
    package var isUnsubscribing: Bool { client.lateMessages != nil }

    package mutating func endUnsubscribing() { client.writeLateMessages() }
}

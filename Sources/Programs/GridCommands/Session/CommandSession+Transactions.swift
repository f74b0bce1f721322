package import GridCollections
import GridDeterminism
package import GridReplication

/// Commands that were queued, and messages that must not come between their replies.
extension CommandSession {
    /// Begins the next command of the transaction, or ends it.
    mutating func beginQueuedCommand(at now: WallTime) -> SessionStep? {
        if client.reply.heldByteCount > client.configuration.maximumReplyByteCount {
            client.transaction.decide()
            client.reply.release()
        }
        if let done = client.transaction.current { client.reply.attributeErrors(to: done) }
        guard let request = client.transaction.next() else {
            client.reply.release()
            client.endTransaction()
            return nil
        }
        (client.now, client.transactionEvents) = (now, nil)
        do throws(CommandError) {
            let outcome = try table.begin(request, &client)
            return carryOut(client.trackingReads(of: [request], before: outcome))
        } catch {
            client.reply.writeError(error.message)
            return nil
        }
    }

    /// Aborts the transaction if its first write found that another client had changed the watched key; returns whether it aborted.
    mutating func givesUpTransaction(after answer: CacheAnswer) -> Bool {
        guard client.transaction.isExecuting else { return false }
        guard client.transaction.isConflict(answer) else {
            if !client.transaction.isUndecided { client.reply.release() }
            return false
        }
        client.reply.forgetHeld()
        client.reply.writeNullArray()
        client.endTransaction()
        return true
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

/// The messages that arrive while a client unsubscribes, and go in front of its confirmation.
///
/// The session has written the confirmation, and perhaps the replies to later commands, but its driver holds them back until the
/// messages that publishers have counted for the client are here. So a pipeline of such commands waits only once.
struct LateMessages: Sendable {
    /// Where the first confirmation begins in the session's output.
    let offset: Int
    var writer: RESPWriter

    /// The subscriptions that have ended since, and those that have begun.
    private var (ended, begun): (Set<Topic>, Set<Topic>) = ([], [])
    /// Whether a message has been written behind the confirmations, which later ones should not overtake.
    private var isPassed = false

    init(before reply: RESPWriter) {
        (offset, writer) = (reply.byteCount, RESPWriter(version: reply.version))
    }

    mutating func note(_ change: SubscriptionChange) {
        if !change.isListening, !begun.contains(change.topic) { ended.insert(change.topic) }
        if change.isListening, !ended.contains(change.topic) { begun.insert(change.topic) }
    }

    /// Returns whether a message for this subscription is to be written here.
    mutating func admits(messageFor topic: Topic, isSubscribed: Bool) -> Bool {
        guard isSubscribed else { return ended.contains(topic) }
        if begun.contains(topic) { isPassed = true }
        return !isPassed
    }
}

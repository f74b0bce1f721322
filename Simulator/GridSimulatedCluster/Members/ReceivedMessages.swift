import GridCollections
import GridNode
import GridReplication

/// Subscribes to every channel at one member, and keeps the messages until the event that delivered them is over.
final class ReceivedMessages: Sendable {
    private let messages = Locked<[ChannelMessage]>([])

    init(at replica: Replica) {
        replica.inbox.add(
            MessageInbox.Observer { [self] numbered in messages.withLock { $0.append(numbered.message) } })
    }

    func take() -> [ChannelMessage] { messages.withLock { exchange(&$0, with: []) } }
}

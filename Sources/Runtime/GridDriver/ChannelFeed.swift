import GridCollections
import GridReplication

/// Passes messages of other members on to whoever serves the listeners of this node; from any thread.
final class ChannelFeed: Sendable {
    /// A closure held bare in `Locked` would gain a reabstraction thunk with every access.
    private struct Recipient {
        let receive: @Sendable (ChannelMessage) -> Void
    }

    private let observer = Locked<Recipient?>(nil)

    func observe(_ observer: @escaping @Sendable (ChannelMessage) -> Void) {
        self.observer.withLock { $0 = Recipient(receive: observer) }
    }

    func pass(_ messages: [ChannelMessage]) {
        guard let observer = observer.withLock({ $0 }) else { return }
        for message in messages { observer.receive(message) }
    }
}

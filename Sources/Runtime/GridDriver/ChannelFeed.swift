import GridCollections
import GridReplication

/// Passes messages of other members on to whoever serves the listeners of this node; from any thread.
final class ChannelFeed: Sendable {
    private let observer = Locked<(@Sendable (ChannelMessage) -> Void)?>(nil)

    func observe(_ observer: @escaping @Sendable (ChannelMessage) -> Void) {
        self.observer.withLock { $0 = observer }
    }

    func pass(_ messages: [ChannelMessage]) {
        guard let observer = observer.withLock({ $0 }) else { return }
        for message in messages { observer(message) }
    }
}

import GridCollections
import GridReplication

/// Passes messages of other members on to whoever serves the listeners of this node; from any thread.
final class ChannelFeed: Sendable {
    private let observers = Locked<[@Sendable (ChannelMessage) -> Void]>([])

    func observe(_ observer: @escaping @Sendable (ChannelMessage) -> Void) {
        observers.withLock { $0.append(observer) }
    }

    func pass(_ messages: [ChannelMessage]) {
        for observer in observers.withLock({ $0 }) {
            for message in messages { observer(message) }
        }
    }
}

import GridCollections
import GridReplication

/// Passes published messages to the observers that serve this node's subscribers; callable from any thread.
final class ChannelFeed: Sendable {
    /// The identities of the latest messages, for dropping duplicates: between ``generationCount`` of them and twice as many.
    private struct Identities {
        static let generationCount = 196_000

        private var current = Set<UInt64>()
        private var former = Set<UInt64>()

        /// Records `identity`; returns `false` if it was seen recently.
        mutating func insert(_ identity: UInt64) -> Bool {
            if current.count == Self.generationCount { former = exchange(&current, with: []) }
            return !former.contains(identity) && current.insert(identity).inserted
        }
    }

    private let identities = Locked(Identities())
    private let observers = Locked<[@Sendable (ChannelMessage) -> Void]>([])

    func observe(_ observer: @escaping @Sendable (ChannelMessage) -> Void) {
        observers.withLock { $0.append(observer) }
    }

    func pass(_ messages: [ChannelMessage]) {
        let observers = observers.withLock { $0 }
        for message in messages {
            if let identity = message.identity, !identities.withLock({ $0.insert(identity) }) { continue }
            for observer in observers { observer(message) }
        }
    }
}

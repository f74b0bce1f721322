import GridCollections
import GridNode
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
    private let observers = Locked<[MessageInbox.Observer]>([])

    var hasSubscribers: Bool { observers.withLock { $0 }.contains { $0.hasSubscribers() } }

    func add(_ observer: MessageInbox.Observer) { observers.withLock { $0.append(observer) } }

    func pass(_ numbered: NumberedMessage) {
        if let identity = numbered.message.identity, !identities.withLock({ $0.insert(identity) }) { return }
        for observer in observers.withLock({ $0 }) { observer.deliver(numbered) }
    }
}

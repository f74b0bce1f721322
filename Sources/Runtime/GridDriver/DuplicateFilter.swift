import GridCollections
import GridReplication

/// Recognises a published message whose identity has been seen recently; callable from any thread.
final class DuplicateFilter: Sendable {
    /// The identities of the latest messages: between ``generationCount`` of them and twice as many.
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

    /// Whether the message is the first with its identity, or has none.
    func admits(_ message: ChannelMessage) -> Bool {
        message.identity.map { identity in identities.withLock { $0.insert(identity) } } ?? true
    }
}

private import GridCollections
package import GridVersioning
private import Synchronization

/// Notifies subscribers of the key changes that this node learns of.
///
/// The node learns of every change of a key that it owns. For a key that it has read from an owner it learns of the next change,
/// unless that invalidation is lost; see ``CopyHolders``.
package final class ChangeWatch: Sendable {
    package enum Change: Hashable, Sendable {
        /// A key and its new version, which is `nil` when the store has removed the key.
        case key([UInt8], Version?)
        /// A key that other members own; their invalidation has only its hash.
        case copiedKey(hash: UInt64, Version)
        /// Any key may have changed, as after a new placement, a flush, a tag invalidation or a lost invalidation message.
        case everything
    }

    /// A registered observer; pass it to ``ChangeWatch/cancel(_:)`` to remove it.
    package final class Subscription: Sendable {
        fileprivate let receive: @Sendable (Change) -> Void

        fileprivate init(_ receive: @escaping @Sendable (Change) -> Void) { self.receive = receive }
    }

    private let subscriptions = Locked<[Subscription]>([])
    private let isActive = Atomic(false)
    private let audience: Audience

    init(for audience: Audience) { self.audience = audience }

    var isWatching: Bool { isActive.load(ordering: .acquiring) }

    /// Registers `observer`, which runs on the thread that reports a change, and must not make changes itself.
    package func subscribe(_ observer: @escaping @Sendable (Change) -> Void) -> Subscription {
        let subscription = Subscription(observer)
        audience.join()
        update { $0.append(subscription) }
        return subscription
    }

    package func cancel(_ subscription: Subscription) { update { $0.removeAll { $0 === subscription } } }

    private func update(_ change: (inout [Subscription]) -> Void) {
        subscriptions.withLock { subscriptions in
            change(&subscriptions)
            isActive.store(!subscriptions.isEmpty, ordering: .releasing)
        }
    }

    func noteChange(ofKey key: Span<UInt8>, to version: Version? = nil) {
        if isWatching { pass(.key([UInt8](copying: key), version)) }
    }

    func note(_ change: Change) {
        if isWatching { pass(change) }
    }

    private func pass(_ change: Change) {
        for subscription in subscriptions.withLock({ $0 }) { subscription.receive(change) }
    }

    /// The hash that identifies `key` in a `copiedKey` change.
    package static func hash(of key: Span<UInt8>) -> UInt64 { NearCache.hash(of: key) }
}

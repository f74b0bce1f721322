private import GridCollections
package import GridVersioning
private import Synchronization

/// Tells any number of subscribers which keys change, as far as this node hears of it.
///
/// It hears of every change of a key that it owns. Of a key that it has read from an owner it hears of the next change, unless that
/// news is lost on the way; see ``CopyHolders``.
package final class ChangeWatch: Sendable {
    package enum Change: Hashable, Sendable {
        /// With the version that a write has given it; `nil` when the store has removed it.
        case key([UInt8], Version?)
        /// A key of other owners, who name it by its hash.
        case copiedKey(hash: UInt64, Version)
        /// From now on this node owns other slots, or it has forgotten everything, or news is missing.
        case everything
    }

    /// Ends with ``ChangeWatch/cancel(_:)``.
    package final class Subscription: Sendable {
        fileprivate let receive: @Sendable (Change) -> Void

        fileprivate init(_ receive: @escaping @Sendable (Change) -> Void) { self.receive = receive }
    }

    private let subscriptions = Locked<[Subscription]>([])
    private let isActive = Atomic(false)
    private let audience: Audience

    init(for audience: Audience) { self.audience = audience }

    var isWatching: Bool { isActive.load(ordering: .acquiring) }

    /// From now on `observer` is called, on the thread that has made a change known, and must not change anything itself.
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

    /// The hash by which changes of `key` are told.
    package static func hash(of key: Span<UInt8>) -> UInt64 { NearCache.hash(of: key) }
}

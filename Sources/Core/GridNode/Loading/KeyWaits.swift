package import GridStore

/// The callers at this node that wait for a load to end; all threads share it.
///
/// An owner sees every change of the key. Any other node asks the primary for an invalidation with its next claim.
package final class KeyWaits: Sendable {
    /// Why a waiter is woken.
    package enum Cause: Hashable, Sendable {
        /// The key has changed, or one of the waiter's tags was invalidated.
        case change
        /// The placement has changed, so the lease's holder may be gone, or the key may have a new primary.
        case placement
        /// An invalidation message from a primary was lost, so the key may have changed.
        case doubt
    }

    /// A registered waiter; pass it to ``KeyWaits/remove(_:)`` to remove it.
    package final class Wait: Sendable {
        fileprivate let hash: UInt64
        fileprivate let tags: [TagID]
        fileprivate let wake: @Sendable (Cause) -> Void

        fileprivate init(hash: UInt64, tags: [TagID], wake: @escaping @Sendable (Cause) -> Void) {
            self.hash = hash
            self.tags = tags
            self.wake = wake
        }
    }

    private let waits = FilteredTable<[Wait]>()
    private let audience: Audience

    init(for audience: Audience) { self.audience = audience }

    /// Registers `wake`, which runs on any thread, and must not make changes itself.
    package func add(for key: [UInt8], tags: [TagID], wake: @escaping @Sendable (Cause) -> Void) -> Wait {
        let wait = Wait(hash: NearCache.hash(of: key.span), tags: tags, wake: wake)
        audience.join()
        waits.update(wait.hash) { $0 = ($0 ?? []) + [wait] }
        return wait
    }

    package func remove(_ wait: Wait) {
        waits.update(wait.hash) { others in
            others?.removeAll { $0 === wait }
            if others?.isEmpty == true { others = nil }
        }
    }

    func isAwaited(_ key: Span<UInt8>) -> Bool { waits.count > 0 && waits[NearCache.hash(of: key)] != nil }

    @inline(__always)
    package func noteChange(ofKey key: Span<UInt8>) {
        if _slowPath(waits.count > 0) { noteChange(of: NearCache.hash(of: key)) }
    }

    /// Wakes the waiters of the key with this hash.
    func noteChange(of hash: UInt64) {
        for wait in waits[hash] ?? [] { wait.wake(.change) }
    }

    package func noteInvalidation(of tags: [TagID]) {
        guard waits.count > 0 else { return }
        for wait in waits.values.joined() where wait.tags.contains(where: tags.contains) {
            wait.wake(.change)
        }
    }

    func wakeAll(because cause: Cause) {
        guard waits.count > 0 else { return }
        for wait in waits.values.joined() { wait.wake(cause) }
    }
}

private import GridCollections
import GridReplication
import Synchronization

/// Tracks whether this node uses collections, and which outboxes have merged collections to send.
///
/// All threads share it.
final class CollectionUse: Sendable {
    private let woken = Locked<[Outbox]>([])
    private let hasWoken = Atomic(false)
    private let hasSeenUse = Atomic(false)
    /// Whether a data plane has taken over the upkeep of the ``RemovalHorizon``.
    let isHorizonClaimed = Atomic(false)

    /// Whether this node has ever seen a collection.
    var isUsed: Bool { hasSeenUse.load(ordering: .relaxed) }

    func noteUse() { if !isUsed { hasSeenUse.store(true, ordering: .relaxed) } }

    /// Queues outboxes whose flushers the merging data plane has to wake.
    func wakeLater(_ outboxes: [Outbox]) {
        guard !outboxes.isEmpty else { return }
        woken.withLock { $0 += outboxes }
        hasWoken.store(true, ordering: .releasing)
    }

    @inline(__always)
    func takeWoken(into outboxes: inout [Outbox]) {
        guard _slowPath(hasWoken.load(ordering: .acquiring)), hasWoken.exchange(false, ordering: .acquiring)
        else { return }
        outboxes += woken.withLock { exchange(&$0, with: []) }
    }
}

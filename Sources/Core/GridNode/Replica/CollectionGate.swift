private import GridCollections
import GridIdentity
package import GridReplication
import Synchronization

/// Tracks whether all members support collections and locks, and which outboxes have merged collections to send.
///
/// All threads share it.
package final class CollectionGate: Sendable {
    private let older = Locked<[NodeID]>([])
    private let withoutFieldExpiry = Locked<[NodeID]>([])
    private let isClosed = Atomic(false)
    private let woken = Locked<[Outbox]>([])
    private let hasWoken = Atomic(false)
    private let hasSeenUse = Atomic(false)
    /// Whether a data plane has taken over the upkeep of the ``RemovalHorizon``.
    let isHorizonClaimed = Atomic(false)

    package var isOpen: Bool { !isClosed.load(ordering: .relaxed) }

    /// Why collections and locks cannot be used now, if that is so.
    package var refusal: OperationFailure? { isOpen ? nil : .needsUpgrade(members: older.withLock { $0 }) }

    /// Why the fields of hashes cannot have an expiry now, if that is so.
    package var fieldExpiryRefusal: OperationFailure? {
        withoutFieldExpiry.withLock { $0.isEmpty ? nil : .needsUpgrade(members: $0) }
    }

    func note(membersWithoutFieldExpiry members: [NodeID]) { withoutFieldExpiry.withLock { $0 = members } }

    /// Whether this node has ever seen a collection.
    var isUsed: Bool { hasSeenUse.load(ordering: .relaxed) }

    func noteUse() { if !isUsed { hasSeenUse.store(true, ordering: .relaxed) } }

    /// Records the live members that support neither collections nor locks.
    func note(olderMembers: [NodeID]) {
        older.withLock { $0 = olderMembers }
        isClosed.store(!olderMembers.isEmpty, ordering: .relaxed)
    }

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

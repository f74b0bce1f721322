import GridDeterminism
package import GridIdentity
import GridPlacement
import GridStore
import GridVersioning

/// Proves that plain reads of several keys at their primary have seen one instant, so that they need no lock.
///
/// Open the window, ask ``isLocked(_:)`` for each key, read the keys, and ask ``isUnchanged(_:)`` for each. Every change that
/// begins after the window has opened gets a later stamp than the window. A transaction that is committed in parts may have begun
/// earlier, but then still holds key locks.
package struct ReadWindow: Sendable {
    /// Where keys can be read at one instant.
    package enum Place: Sendable {
        /// In this node's store, within a window.
        case here
        /// At their primary, in a transaction.
        case primary
    }

    private let replica: Replica
    private let openedAt: HybridTimestamp

    package init(at replica: Replica) { (self.replica, openedAt) = (replica, replica.clock.latest) }

    /// Opens a window, unless one of the keys is locked.
    package init?(over keys: [[UInt8]], at replica: Replica) {
        self.init(at: replica)
        if hasLocks, keys.contains(where: { isLocked($0.span) }) { return nil }
    }

    /// Returns `nil` if the keys have several primaries, or this node is set to read copies that may lag.
    package static func place(ofKeyCount count: Int, at replica: Replica, slot: (Int) -> KeySlot) -> Place? {
        guard !replica.slots.isAlone else { return .here }
        let ordering = replica.ownership.ordering
        guard ordering.ownerCount > 0 else { return nil }
        let primary = ordering.primary(of: slot(0))
        var isHere = true
        for number in 0..<count {
            let slot = slot(number)
            guard ordering.primary(of: slot) == primary else { return nil }
            isHere = isHere && replica.primaryState.confirmed.contains(slot)
        }
        return isHere ? .here : replica.readsFromPrimary ? .primary : nil
    }

    /// Whether ``isLocked(_:)`` may hold for any key.
    package var hasLocks: Bool { !replica.locks.isEmpty }

    /// Whether ``isUnchanged(_:)`` holds for every key.
    package var isQuiet: Bool { replica.clock.latest.packed == openedAt.packed }

    package func isLocked(_ key: Span<UInt8>) -> Bool { replica.locks.blocks(key, at: .zero) }

    package func areUnchanged(_ keys: [[UInt8]]) -> Bool {
        isQuiet || keys.allSatisfy { isUnchanged($0.span) }
    }

    package func isUnchanged(_ key: Span<UInt8>) -> Bool {
        let stamp = EntryInspection(of: replica.store).latestChange(of: key, replica.fingerprint(of: key))
        return stamp.map { $0 <= openedAt } ?? true
    }
}

package import GridDeterminism
package import GridIdentity
import GridVersioning

/// Removes the entries of a slot in steps of a few microseconds, tombstones included.
///
/// Writes to the slot that come meanwhile may or may not survive.
package struct SlotRemoval: Sendable {
    package let slot: KeySlot
    private let bound: WallTime?
    private var cursor: ScanCursor? = .start

    /// With a `bound` it removes only the entries that were stamped before.
    package init(of slot: KeySlot, stampedBefore bound: WallTime? = nil) {
        self.slot = slot
        self.bound = bound
    }

    package var isOver: Bool { cursor == nil }

    /// Removes some more entries; returns how many.
    @discardableResult
    package mutating func step(in store: ShardedStore) -> Int {
        guard let start = cursor else { return 0 }
        let (slot, bound, shard) = (slot, bound, store.shard(of: slot))
        var count = 0
        cursor = shard.withLock { state in
            defer { if count > 0 { state.table.reclaimColdIfDue() } }
            return IndexScan(of: slot, in: shard.directory).step(from: start, hiding: store.shared.fences) {
                entry, reference in
                guard entry.slotIndex == slot.index, bound.map({ entry.version.timestamp.wall < $0 }) ?? true
                else { return true }
                state.table.remove(reference)
                count += 1
                return true
            }
        }
        return count
    }
}

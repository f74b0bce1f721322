import GridCollections
package import GridIdentity
import GridNode
import GridStore
package import GridVersioning

/// In which slots a store has evicted, and when: an eviction excuses nothing outside its slot.
///
/// The slot is the unit because an owner also refuses entries of a slot that are older than what it has evicted there.
package final class EvictionLog: Sendable {
    package struct Entry {
        /// How many entries of the slot were evicted, or dropped after their expiry.
        package var count = 0
        /// What the member's clock had come to at the latest of them; no later version was dropped.
        package var clock = HybridTimestamp.zero
        /// The same, without the entries that had expired.
        package var clockOfLiveEntry: HybridTimestamp?
        /// The same for tombstones, which the other fields leave out.
        package var clockOfTombstone = HybridTimestamp.zero
    }

    private let entries = Locked<[UInt16: Entry]>([:])

    /// Begins to watch the store of `replica`.
    init(watching replica: Replica) {
        replica.observeEntries { [weak self, weak replica] event, key, _ in
            guard event != .added, let self, let clock = replica?.clock.latest else { return }
            let slot = KeySlot(of: key).index
            entries.withLock { entries in
                var entry = entries[slot] ?? Entry()
                entry.count += 1
                entry.clock = clock
                if event == .evicted { entry.clockOfLiveEntry = clock }
                entries[slot] = entry
            }
        }
        EvictedEntries.observeTombstones(of: replica.store) { [weak self, weak replica] key in
            guard let self, let clock = replica?.clock.latest else { return }
            let slot = KeySlot(of: key).index
            entries.withLock { $0[slot, default: Entry()].clockOfTombstone = clock }
        }
    }

    package subscript(slot: KeySlot) -> Entry { entries.withLock { $0[slot.index] ?? Entry() } }
}

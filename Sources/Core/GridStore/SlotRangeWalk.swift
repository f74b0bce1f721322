private import GridCollections
package import GridIdentity

/// Goes through the entries of some neighbouring slots with one walk through each of their index tables.
package struct SlotRangeWalk: Sendable {
    private let store: ShardedStore
    private let slots: SlotSet
    /// One slot of each table that is left, the present one last.
    private var rest: [KeySlot]
    private var cursor = ScanCursor.start

    /// - Precondition: the slots lie within one sixteenth of all.
    package init(through slots: SlotSet, of store: ShardedStore) {
        let sorted = slots.sorted
        let tag = KeyFingerprint.slotBits(of: sorted.first?.index ?? 0)
        precondition(
            sorted.allSatisfy { KeyFingerprint.slotBits(of: $0.index) == tag }, "the slots are too far apart")
        var isTaken = [Bool](repeating: false, count: store.settings.tableCount)
        let firsts = sorted.filter {
            !exchange(&isTaken[Int($0.index) % store.settings.tableCount], with: true)
        }
        self.store = store
        self.slots = slots
        // Walks through neighbouring ranges begin far apart, or each would wait for the other's lock at every shard.
        let offset = Int(sorted.first?.index ?? 0) / 256 * (store.shardCount * 3 / 8 + 1)
        rest = firsts.indices.reversed().map { firsts[($0 + offset) % firsts.count] }
    }

    package var isOver: Bool { rest.isEmpty }

    /// Calls `body` with some more entries as they are replicated, tombstones and expired ones included.
    ///
    /// It stops at the end of a bucket once they amount to `byteLimit`. Entries that are there throughout the walk are reported at
    /// least once. `body` may run within a lock, and must not call the store.
    package mutating func step(
        byteLimit: Int, extent: CollectionExtent = .flat,
        _ body: (_ key: Span<UInt8>, KeySlot, EntryMetadata, _ stored: Span<UInt8>) -> Void
    ) {
        guard let first = rest.last else { return }
        let (store, slots, cursor, shard) = (store, slots, cursor, store.shard(of: first))
        var (byteCount, large) = (0, [(key: [UInt8], slot: KeySlot, byteCount: Int)]())
        let next = shard.withLock { _ in
            IndexScan(of: first, in: shard.directory).step(from: cursor, hiding: store.shared.fences) {
                entry, _ in
                let slot = KeySlot(index: entry.slotIndex)
                guard slots.contains(slot) else { return true }
                byteCount += entry.byteCount
                // Safe because the key stays in place while the shard is locked.
                if entry.isGrowable, extent == .flat,
                    let size = entry.withCollection({ $0.header.elements.byteCount })
                {
                    large.append(([UInt8](copying: unsafe entry.keyBytes.span), slot, size))
                } else {
                    entry.visitPortableForm(store.settings.dictionary, store.shared.tags, extent: extent) {
                        body(unsafe entry.keyBytes.span, slot, $0, $1)
                    }
                }
                return byteCount < byteLimit
            }
        }
        for (key, slot, size) in large {
            guard let (metadata, bytes) = CollectionEntries(of: store).copy(ofKey: key.span, byteCount: size)
            else { continue }
            body(key.span, slot, metadata, bytes.span)
        }
        self.cursor = next ?? .start
        if next == nil { rest.removeLast() }
    }
}

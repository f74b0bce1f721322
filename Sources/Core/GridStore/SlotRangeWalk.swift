package import GridIdentity

/// Goes through the entries of some neighbouring slots with one walk through the index of each shard, however many slots they are.
package struct SlotRangeWalk: Sendable {
    /// How many buckets one step looks at, at most: bounds the time under the lock.
    private static let bucketCount = 256

    private let store: ShardedStore
    private let slots: SlotSet
    private let tag: UInt8
    /// The shards that are left, the present one last.
    private var shardNumbers: [Int]
    private var cursor = ScanCursor.start

    /// - Precondition: the slots lie within one sixteenth of all.
    package init(through slots: SlotSet, of store: ShardedStore) {
        let sorted = slots.sorted
        let tag = KeyFingerprint.slotBits(of: sorted.first?.index ?? 0)
        precondition(
            sorted.allSatisfy { KeyFingerprint.slotBits(of: $0.index) == tag }, "the slots are too far apart")
        var isNeeded = [Bool](repeating: false, count: store.shardCount)
        for slot in sorted { isNeeded[store.settings.shardNumber(ofSlot: slot.index)] = true }
        self.store = store
        self.slots = slots
        self.tag = tag
        // Walks through neighbouring ranges begin far apart, or each would wait for the other's lock at every shard.
        let first = Int(sorted.first?.index ?? 0) / 256 * (store.shardCount * 3 / 8 + 1)
        shardNumbers = isNeeded.indices.reversed().map { ($0 + first) % isNeeded.count }.filter {
            isNeeded[$0]
        }
    }

    package var isOver: Bool { shardNumbers.isEmpty }

    /// Calls `body` with some more entries as they are replicated, tombstones and expired ones included.
    ///
    /// It stops at the end of a bucket once they amount to `byteLimit`. Entries that are there throughout the walk are reported at
    /// least once. `body` runs within a lock and must not call the store.
    package mutating func step(
        byteLimit: Int, _ body: (_ key: Span<UInt8>, KeySlot, EntryMetadata, _ stored: Span<UInt8>) -> Void
    ) {
        guard let number = shardNumbers.last else { return }
        let (store, slots, tag, shard) = (store, slots, tag, store.shards[number])
        var (next, byteCount) = (Optional(cursor), 0)
        var found: [(entry: Entry, bucket: ScanCursor)] = []
        found.reserveCapacity(Self.bucketCount)
        shard.withLock { _ in
            // All entries are asked for before the first is read, so that their cache misses overlap.
            for _ in 0..<Self.bucketCount {
                guard let bucket = next else { break }
                next = shard.directory.visitBucket(
                    at: bucket, tag: tag, mask: KeyFingerprint.slotMask, hiding: store.shared.fences
                ) { entry, _ in
                    entry.prefetch()
                    found.append((entry, bucket))
                }
            }
            found.removeAll { !slots.contains(KeySlot(index: $0.entry.slotIndex)) }
            for (entry, _) in found { entry.prefetchRest() }
            for (index, (entry, bucket)) in found.enumerated() {
                if byteCount >= byteLimit, index > 0, found[index - 1].bucket != bucket {
                    return next = bucket
                }
                byteCount += entry.byteCount
                // The key stays in place while the shard is locked.
                entry.visitPortableForm(store.settings.dictionary, store.shared.tags) {
                    body(unsafe entry.keyBytes.span, KeySlot(index: entry.slotIndex), $0, $1)
                }
            }
        }
        cursor = next ?? .start
        if next == nil { shardNumbers.removeLast() }
    }
}

import GridCollections
package import GridDeterminism
package import GridIdentity
package import GridVersioning

/// The keys and versions in one stretch of a slot, for comparing slots of any size in bounded steps.
package struct VersionPage: Hashable, Sendable {
    package struct Item: Hashable, Sendable {
        package let key: [UInt8]
        package let version: Version

        package init(key: [UInt8], version: Version) { (self.key, self.version) = (key, version) }
    }

    /// A page ends with the bucket of the index in which it reaches this many keys.
    package static let keyCount = 2_048
    /// A page also ends once its keys have this many bytes.
    private static let keyByteCount = 64 << 10
    /// A page also ends after this many scan steps that find no entry of the slot.
    private static let emptyStepCount = 256

    package private(set) var items: [Item] = []
    /// Where the next page begins; `nil` after the last one.
    package private(set) var next: ScanCursor?

    package init(items: [Item], next: ScanCursor?) { (self.items, self.next) = (items, next) }

    /// Reads the page at `cursor`; it includes tombstones and expired values until they may be forgotten at `cutoff`.
    package init(of slot: KeySlot, from cursor: ScanCursor, asOf cutoff: WallTime, in store: ShardedStore) {
        var (items, next, byteCount, emptyCount) = ([Item](), Optional(cursor), 0, 0)
        while let position = next, items.count < Self.keyCount, byteCount < Self.keyByteCount,
            emptyCount < Self.emptyStepCount
        {
            let countBefore = items.count
            next = store.shard(of: slot).withLock { shard in
                IndexScan(of: slot, in: shard.table.directory).step(
                    from: position, hiding: store.shared.fences
                ) {
                    entry, _ in
                    guard entry.slotIndex == slot.index, shard.table.isRemembered(entry, at: cutoff) else {
                        return true
                    }
                    // Safe because the key stays in place while the shard is locked.
                    let key = [UInt8](copying: unsafe entry.keyBytes.span)
                    items.append(Item(key: key, version: entry.version))
                    byteCount += key.count
                    return items.count < Self.keyCount && byteCount < Self.keyByteCount
                }
            }
            if items.count == countBefore { emptyCount += 1 }
        }
        self.init(items: items, next: next)
    }
}

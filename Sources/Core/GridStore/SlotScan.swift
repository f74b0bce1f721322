package import GridIdentity
package import GridVersioning

/// Goes through the entries of one slot as they are replicated, a few at a time.
package struct SlotScan {
    /// Gets an entry, and whether it is one of the ``HotEntries``; it runs within the lock of the shard.
    package typealias Visitor = (_ key: Span<UInt8>, EntryMetadata, _ stored: Span<UInt8>, _ isHot: Bool) ->
        Void

    private let slot: KeySlot
    private let end: ScanCursor?
    private let store: ShardedStore

    package init(of slot: KeySlot, to end: ScanCursor?, in store: ShardedStore) {
        (self.slot, self.end, self.store) = (slot, end, store)
    }

    /// Takes one step, as ``ShardedStore/scan(slot:from:to:limit:byteLimit:extent:_:)`` describes it.
    package func step(
        from cursor: ScanCursor, limit: Int = .max, byteLimit: Int,
        extent: (_ key: Span<UInt8>, Version) -> CollectionExtent, _ body: Visitor
    ) -> ScanCursor? {
        precondition(limit > 0, "a scan of \(limit) entries")
        let (shard, shared) = (store.shard(of: slot), store.shared)
        var (count, byteCount) = (0, 0)
        return shard.withLock { _ in
            IndexScan(of: slot, in: shard.directory).step(from: cursor, to: end, hiding: shared.fences) {
                entry, _ in
                guard entry.slotIndex == slot.index else { return true }
                // Safe because the key stays in place while the shard is locked.
                let extent = entry.isCollection ? extent(unsafe entry.keyBytes.span, entry.version) : .whole
                entry.visitPortableForm(
                    store.settings.dictionary, shared.tags, extent: extent,
                    wholeByteLimit: shared.collections.wholeByteLimit(store.settings)
                ) {
                    byteCount += Entry.headerByteCount + entry.keyByteCount + $1.count
                    body(unsafe entry.keyBytes.span, $0, $1, entry.wasHotLately)
                }
                count += 1
                return count < limit && byteCount < byteLimit
            }
        }
    }
}

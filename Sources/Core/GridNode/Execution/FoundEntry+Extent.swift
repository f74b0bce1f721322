import GridReplication
import GridStore

extension FoundEntry {
    /// Copies as much of a string as `extent` covers; returns `nil` if the entry has to be read whole.
    ///
    /// That is so for a collection, for a string behind a label, and for a brief read of up to `briefByteCount` bytes. `bytes` may be
    /// compressed only if none of them is needed.
    init?(
        _ held: EntryMetadata, _ bytes: Span<UInt8>, cutTo extent: SlotTransaction.Extent,
        briefByteCount: Int = CollectionExtent.briefByteCount
    ) {
        guard !held.isCollection, !held.isLabelled, !held.isTombstone else { return nil }
        switch extent {
        case .parts(let parts): self.init(held, bytes, parts: parts)
        case .brief where held.valueByteCount(storedByteCount: bytes.count) > briefByteCount:
            self.init(held, bytes, parts: [])
        case .whole, .brief: return nil
        }
    }
}

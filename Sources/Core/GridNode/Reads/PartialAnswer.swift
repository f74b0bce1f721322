import GridDeterminism
import GridIdentity
import GridReplication
import GridStore
import GridVersioning

/// What this node answers about a key to a reader who needs only a part of its value.
///
/// A short value is sent whole, so that it can repair other owners. So is one with a label, which the reader has to check.
struct PartialAnswer {
    private static let longestWholeByteCount = 1_024

    private(set) var answer: ReplicaAnswer
    /// The length of the value, if the answer holds only the part.
    private(set) var wholeByteCount: Int?
    /// The length of a value that was too large to copy; if this is set, `answer` is not valid.
    private(set) var withheldByteCount: Int?

    init(
        _ part: ValuePart, ofKey key: Span<UInt8>, in slot: KeySlot, at replica: Replica, countsAsRead: Bool,
        at wall: WallTime, isTooLarge: (_ byteCount: Int) -> Bool
    ) {
        // Read before the store, so that an entry which a handoff delivers in between is not reported as missing.
        answer = .nothing(isSynced: replica.isSynced(slot))
        let (store, fingerprint) = (replica.store, replica.fingerprint(of: key))
        func take(_ metadata: EntryMetadata, _ bytes: Span<UInt8>, of byteCount: Int?, by held: inout Self) {
            let size = metadata.readerByteCount(storedByteCount: bytes.count)
            guard !isTooLarge(size) else { return held.withheldByteCount = size }
            (held.answer, held.wholeByteCount) = (
                .held(StoredForm(metadata: metadata, copying: bytes)), byteCount
            )
        }
        var compressed: Version?
        store.visitStoredEntry(
            forKey: key, fingerprint, readAt: countsAsRead ? wall : nil, extent: .visible(at: wall)
        ) {
            metadata, stored in
            if !part.isWhole, stored.count > Self.longestWholeByteCount, !metadata.isTombstone {
                if case .raw = metadata.encoding {
                    let range = part.range(inByteCount: stored.count)
                    return take(metadata, stored.extracting(range), of: stored.count, by: &self)
                }
                if case .lz4 = metadata.encoding { return compressed = metadata.version }
            }
            take(metadata, stored, of: nil, by: &self)
        }
        guard let version = compressed else { return }
        _ = store.visitEntry(forKey: key, fingerprint, part: part, at: wall) { bytes, outline in
            guard outline.version == version else { return }
            take(
                EntryMetadata(version: version, expiry: outline.expiry), bytes, of: outline.byteCount,
                by: &self)
        }
        // The entry has expired, or has changed between the two look-ups.
        if wholeByteCount == nil, withheldByteCount == nil { answer = replica.answer(forKey: key, in: slot) }
    }
}

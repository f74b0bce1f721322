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

    init(
        _ part: ValuePart, ofKey key: Span<UInt8>, in slot: KeySlot, at replica: Replica, countsAsRead: Bool,
        at wall: WallTime
    ) {
        guard !part.isWhole else {
            answer = replica.answer(forKey: key, in: slot, readAt: countsAsRead ? wall : nil)
            return
        }
        // Looked up before the store: what a handoff brings in between must not be reported as missing.
        var (answer, wholeByteCount) = (ReplicaAnswer.nothing(isSettled: replica.isSettled(slot)), Int?.none)
        let (store, fingerprint) = (replica.store, replica.fingerprint(of: key))
        var compressed: Version?
        store.visitStoredEntry(forKey: key, fingerprint, readAt: countsAsRead ? wall : nil, extent: .outline)
        {
            metadata, stored in
            var range = stored.indices
            if stored.count > Self.longestWholeByteCount, !metadata.isTombstone {
                if case .raw = metadata.encoding {
                    (range, wholeByteCount) = (part.range(inByteCount: stored.count), stored.count)
                }
                if case .lz4 = metadata.encoding { compressed = metadata.version }
            }
            answer = .held(StoredForm(metadata: metadata, copying: stored.extracting(range)))
        }
        if let version = compressed {
            _ = store.visitEntry(forKey: key, fingerprint, part: part, at: wall) { bytes, outline in
                guard outline.version == version else { return }
                let metadata = EntryMetadata(version: version, expiry: outline.expiry)
                (answer, wholeByteCount) = (
                    .held(StoredForm(metadata: metadata, copying: bytes)), outline.byteCount
                )
            }
        }
        (self.answer, self.wholeByteCount) = (answer, wholeByteCount)
    }
}

package import GridVersioning

/// How a large string differs from an earlier version of itself, so that only the difference has to travel.
///
/// One member made all the changes in between, in sequence. So the delta also applies to each intermediate version.
package struct ValueDelta: Hashable, Sendable {
    /// A shorter value travels as a whole.
    package static var minimumByteCount: Int { 1_024 }
    /// About what the offset and the length of a piece take on the wire.
    private static var pieceOverhead: Int { 8 }

    package let base: Version
    /// The new version and expiry.
    package let metadata: EntryMetadata
    /// None if only the expiry differs.
    package let pieces: [ValuePiece]

    package init(base: Version, metadata: EntryMetadata, pieces: [ValuePiece]) {
        (self.base, self.metadata, self.pieces) = (base, metadata, pieces)
    }

    /// An empty delta that only announces a version; it does not apply at an owner that is behind `metadata`.
    package init(offering metadata: EntryMetadata) {
        self.init(
            base: metadata.version,
            metadata: EntryMetadata(version: metadata.version, expiry: metadata.expiry), pieces: [])
    }

    /// The changes of the string that `store` holds since `base`; `nil` if it does not know them, or they exceed half of the value.
    package init?(
        ofKey key: Span<UInt8>, _ fingerprint: KeyFingerprint, since base: Version,
        in store: ShardedStore
    ) {
        var delta: ValueDelta?
        store.shard(of: fingerprint.slot).withLock { shard in
            guard let entry = store.heldEntry(key, fingerprint), !entry.isTombstone, !entry.isCollection,
                !entry.isInvalidated(by: store.shared.tags),
                let edits = shard.journal.edits(ofKey: fingerprint, from: base, to: entry.version),
                edits.ranges.isEmpty || entry.isRawValue
            else { return }
            let ranges = ValuePiece.joining(edits.ranges, gap: Self.pieceOverhead)
            guard ranges.reduce(0, { $0 + $1.count + Self.pieceOverhead }) <= entry.uncompressedByteCount / 2
            else { return }
            // Safe because the lock keeps the bytes in place.
            let stored = unsafe entry.storedBytes
            let pieces = ValuePiece.copying(ranges, of: unsafe stored.span)
            delta = ValueDelta(
                base: edits.base,
                metadata: EntryMetadata(version: entry.version, expiry: entry.metadata.expiry), pieces: pieces
            )
        }
        guard let delta else { return nil }
        self = delta
    }

    package var isOffering: Bool { base == metadata.version && pieces.isEmpty }

    /// Whether it applies to a value that has the version `held`.
    package func leads(from held: Version) -> Bool {
        held == base || held.origin == metadata.version.origin && base < held && held < metadata.version
    }
}

import GridIdentity
import GridReplication
import GridStore
import GridVersioning

/// The form in which an entry node that owns the key gets the new entry back, so that it reads its own writes.
enum EntryNodeCopy {
    /// Only the metadata: the value is the operand of the request.
    case asSent
    case whole
    /// A delta; for a large change it holds only the version, and the entry node waits for replication.
    case delta(ValueDelta)

    /// Calls `body` once, with the entry as it is now.
    ///
    /// If the entry was evicted, or has more than `room` bytes, `body` gets a tombstone instead, because the entry node must not
    /// go on serving the value that the write replaced.
    @inline(__always)
    static func visit(
        _ version: Version, _ delta: PriorVersion?, ofKey key: Span<UInt8>, in slot: KeySlot, isOperand: Bool,
        room: Int = .max, from store: ShardedStore,
        _ body: (EntryNodeCopy, EntryMetadata, _ stored: Span<UInt8>) -> Void
    ) {
        if let delta, !delta.isOfCollection,
            let form = difference(
                ofKey: key, in: slot, since: delta.version, room: room,
                from: store)
        {
            return body(.delta(form), form.metadata, Span())
        }
        var isVisited = false
        store.visitStoredEntry(forKey: key, in: slot, extent: delta.extent) { metadata, stored in
            let isCurrent = metadata.version == version
            isVisited = true
            if isCurrent, isOperand, case .raw = metadata.encoding, !metadata.isTombstone {
                body(.asSent, metadata, Span())
            } else if stored.count <= room {
                body(.whole, metadata, stored)
            } else {
                isVisited = false
            }
        }
        if !isVisited { body(.whole, .tombstone(version: version.predecessor), Span()) }
    }

    @inline(never)
    private static func difference(
        ofKey key: Span<UInt8>, in slot: KeySlot, since base: Version, room: Int,
        from store: ShardedStore
    ) -> ValueDelta? {
        let fingerprint = store.fingerprint(of: key, in: slot)
        return ValueDelta(ofKey: key, fingerprint, since: base, in: store).map {
            $0.pieces.byteCount > room
                ? ValueDelta(offering: $0.metadata) : $0
        }
    }
}

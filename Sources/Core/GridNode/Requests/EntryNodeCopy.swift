import GridIdentity
import GridReplication
import GridStore
import GridVersioning

/// What an entry node that owns the key gets of the entry that its write has made, so that it reads its own writes.
enum EntryNodeCopy {
    /// Only the metadata: the value is the operand of the request.
    case asSent
    case whole
    case delta(ValueDelta)

    /// Calls `body` once, with the entry as it is now.
    ///
    /// In place of one that was evicted, or has more than `room` bytes, it gets a tombstone: the entry node must not go on serving
    /// what the write replaced.
    @inline(__always)
    static func visit(
        _ version: Version, _ delta: ValueDelta?, ofKey key: Span<UInt8>, in slot: KeySlot, isOperand: Bool,
        takesDeltas: Bool = true, room: Int = .max, from store: ShardedStore,
        _ body: (EntryNodeCopy, EntryMetadata, _ stored: Span<UInt8>) -> Void
    ) {
        var isVisited = false
        store.visitStoredEntry(forKey: key, in: slot, extent: delta.extent) { metadata, stored in
            let isCurrent = metadata.version == version
            isVisited = true
            if isCurrent, isOperand, case .raw = metadata.encoding, !metadata.isTombstone {
                body(.asSent, metadata, Span())
            } else if isCurrent, takesDeltas, let delta,
                delta.canBeTaken(from: metadata, storedByteCount: stored.count)
            {
                body(.delta(delta), metadata, stored)
            } else if stored.count <= room {
                body(.whole, metadata, stored)
            } else {
                isVisited = false
            }
        }
        if !isVisited { body(.whole, .tombstone(version: version.predecessor), Span()) }
    }
}

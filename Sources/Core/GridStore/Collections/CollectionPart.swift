import GridIdentity
package import GridVersioning

/// One step in the transfer of a large collection, which clients go on changing meanwhile.
///
/// A part brings what has been transferred so far up to the sender's current version, and adds further pages. So the last part leaves
/// an exact copy, and the sender keeps no state. If its journal does not reach back to the previous part, the transfer starts again.
package struct CollectionPart: Sendable {
    /// Where a transfer goes on.
    package struct Cursor: Hashable, Sendable {
        /// The version of what has been transferred, or before the first part that of the receiver's own copy.
        package var version: Version?
        /// The least hash that is missing, or the number of a list's elements so far; `nil` before the first part.
        package var position: UInt64?

        package init(version: Version?, position: UInt64? = nil) {
            (self.version, self.position) = (version, position)
        }
    }

    package let metadata: EntryMetadata
    /// A patch since the cursor's version, or for a list the effects on the elements so far; `nil` in a first part.
    package let changes: [UInt8]?
    /// The pages in the flat form; empty if `changes` is a patch for the receiver's own copy, which then needs no transfer.
    package let records: [UInt8]
    /// The position of the next part; `nil` in the last.
    package let next: UInt64?

    package init(metadata: EntryMetadata, changes: [UInt8]?, records: [UInt8], next: UInt64?) {
        (self.metadata, self.changes, self.records, self.next) = (metadata, changes, records, next)
    }

    init(of body: borrowing CollectionBody, _ metadata: EntryMetadata, at cursor: Cursor, byteCount: Int) {
        let patch = cursor.version.flatMap { body.patch(from: $0, to: metadata.version) }
        guard let patch, let base = cursor.version else {
            self.init(of: body, metadata, changes: nil, from: 0, byteCount: byteCount)
            return
        }
        guard var position = cursor.position else {
            self.init(metadata: metadata, changes: patch, records: [], next: nil)
            return
        }
        guard body.kind == .list else {
            self.init(of: body, metadata, changes: patch, from: position, byteCount: byteCount)
            return
        }
        var effects: [UInt8] = []
        ByteView.lend(patch.span) { patch in
            _ = ChangeJournal.visit(patch.dropping(1), since: base) { change in
                CollectionEditor.clip(change.effects, toFirst: &position, into: &effects)
                return true
            }
        }
        self.init(of: body, metadata, changes: effects, from: position, byteCount: byteCount)
    }

    private init(
        of body: borrowing CollectionBody, _ metadata: EntryMetadata, changes: [UInt8]?,
        from position: UInt64, byteCount: Int
    ) {
        let (elements, isList) = (body.header.elements, body.kind == .list)
        var rank = Int(min(position, UInt64(body.count)))
        var start =
            isList
            ? elements.position(ofRank: rank, in: body.memory)
            : RecordRun.Position(page: elements.page(ofHash: position, in: body.memory))
        var records = body.flatHeader
        while start.page < elements.pages.count, records.count <= byteCount {
            let page = elements.pages.page(start.page, in: body.memory)
            records.append(page.bytes(in: body.memory).dropping(start.offset))
            start = RecordRun.Position(page: start.page + 1)
        }
        var next: UInt64?
        if start.page < elements.pages.count {
            if isList { rank = elements.rank(of: start, in: body.memory) }
            next = isList ? UInt64(rank) : elements.pages.page(start.page, in: body.memory).key
        }
        self.init(metadata: metadata, changes: changes, records: records, next: next)
    }

    /// The part of the collection under `key`; `nil` unless that is stored in pages.
    package init?(ofKey key: Span<UInt8>, at cursor: Cursor, in store: ShardedStore) {
        let fingerprint = store.fingerprint(of: key)
        // Merging so many records takes a few milliseconds.
        let byteCount = max(1 << 10, min(store.configuration.maximumValueByteCount / 16, 256 << 10))
        let part: CollectionPart? = store.shard(of: fingerprint.slot).withLock { _ in
            guard let entry = store.heldEntry(key, fingerprint) else { return nil }
            return entry.withCollection {
                $0.beganFlat ? nil : CollectionPart(of: $0, entry.metadata, at: cursor, byteCount: byteCount)
            } ?? nil
        }
        guard let part else { return nil }
        self = part
    }
}

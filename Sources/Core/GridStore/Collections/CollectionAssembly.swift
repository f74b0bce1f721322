private import GridCollections
package import GridDeterminism
import GridIdentity
import GridVersioning

/// A large collection that is built from its parts without a lock, in the memory in which the store then keeps it.
package final class CollectionAssembly {
    /// How many bytes of records are added between two evictions that make room for them.
    private static var stepByteCount: Int { 1 << 20 }

    /// The state of the collection at its sender as of the latest part.
    package private(set) var metadata: EntryMetadata
    let place: GrowableEntry
    private(set) var inclusion: CollectionInclusion?
    private let store: ShardedStore
    private let limit: Int
    private let hasExpiries: Bool

    /// Begins with the first part, or with the whole flat form.
    package init(
        ofKey key: Span<UInt8>, _ metadata: EntryMetadata, records: Span<UInt8>, in store: ShardedStore,
        at now: WallTime
    ) throws(StoreError) {
        guard let kind = metadata.collectionKind,
            let header = ByteView.lend(records, to: { FlatHeader(of: kind, in: $0) })
        else { throw .corruptCompression(claimedByteCount: records.count) }
        let limits = CollectionEntries(of: store).limits(ofKey: key)
        guard
            let place = GrowableEntry(
                forKey: key, of: kind, reserving: limits.reservedByteCount, in: store.memory.pool)
        else { throw .outOfMemory }
        (self.metadata, self.place, self.store) = (metadata, place, store)
        (limit, hasExpiries) = (limits.mergedByteCount(of: kind), header.hasExpiries)
        var body = CollectionBody(kind, base: header.base, floor: header.floor, in: place.makeImage())
        body.header.hasExpiries = hasExpiries
        body.header.hasRanking = kind == .sortedSet || hasExpiries
        try save(&body)
        try add(records, at: now)
    }

    /// Applies the changes of a further part, and adds its records; after an error the assembly is of no use.
    package func add(_ part: CollectionPart, at now: WallTime) throws(StoreError) {
        let (changes, records) = (part.changes ?? [], part.records)
        var editor = CollectionEditor(place.open(), stamp: 0, notesEffects: false)
        let isApplied = ByteView.lend(changes.span) { changes in
            guard editor.body.kind != .list else { return editor.apply(changes) }
            guard !changes.isEmpty else { return false }
            let reached = ChangeJournal.visit(changes.dropping(1), since: metadata.version) { change in
                editor.stamp = change.version.timestamp.packed
                return editor.apply(change.effects)
            }
            return (reached ?? metadata.version) == part.metadata.version
        }
        guard isApplied, part.metadata.collectionKind == metadata.collectionKind else {
            throw .corruptCompression(claimedByteCount: changes.count)
        }
        try save(&editor.body)
        metadata = part.metadata
        try add(records.span, at: now)
    }

    /// Compares a little more of the complete collection with the store's copy; returns `false` when it is time to merge them.
    package func compare(withCopyOf key: Span<UInt8>) -> Bool {
        let (fingerprint, own) = (store.fingerprint(of: key), metadata)
        var (inclusion, goesOn) = (inclusion, false)
        store.shard(of: fingerprint.slot).withLock { [store, place] _ in
            guard let entry = store.heldEntry(key, fingerprint), entry.version != own.version else { return }
            let isNewer = own.version > entry.version
            let join = CollectionJoin(
                newer: isNewer ? own : entry.metadata, older: isNewer ? entry.metadata : own)
            guard join.needsOlderElements, let held = entry.body else { return }
            var state = inclusion ?? CollectionInclusion(heldVersion: entry.version, floor: held.floor)
            let body = place.open()
            goesOn =
                isNewer
                ? state.step(newer: body, older: held, by: join)
                : state.step(newer: held, older: body, by: join)
            inclusion = state
        }
        self.inclusion = inclusion
        return goesOn
    }

    private func add(_ flat: Span<UInt8>, at now: WallTime) throws(StoreError) {
        var offset: Int? = 0
        while let start = offset, start < max(1, flat.count) {
            var body = place.open()
            offset = ByteView.lend(flat) { add($0, from: start, to: &body) }
            try save(&body)
            store.memory.repayOverdraft(at: now)
        }
        guard offset != nil else { throw .corruptCompression(claimedByteCount: flat.count) }
    }

    /// Adds one step of records; returns where the next begins, or `nil` if the bytes are no flat form.
    private func add(_ flat: ByteView, from start: Int, to body: inout CollectionBody) -> Int? {
        guard let header = FlatHeader(of: body.kind, in: flat), header.hasExpiries == hasExpiries else {
            return nil
        }
        (body.header.floor, body.header.inheritedExpiry) = (header.floor, header.inheritedExpiry)
        var (offset, members) = (max(start, header.byteCount), [(hash: UInt64, offset: Int)]())
        while offset < min(flat.count, start + Self.stepByteCount) {
            guard let record = ElementRecord(in: flat, at: offset), record.isSound(in: body.kind, hasExpiries)
            else { return nil }
            if body.kind == .list {
                body.insert(record.member, at: body.count)
            } else {
                members.append((ElementRecord.hash(of: record.member), offset))
            }
            offset += record.byteCount
        }
        // In any other order they would leave pages half empty, and the copy would take more memory than its original.
        members.sort { $0.hash < $1.hash }
        for member in members {
            guard let record = ElementRecord(in: flat, at: member.offset) else { return nil }
            body.set(record.member, to: CollectionBody.Element(record, base: header.base, hasExpiries))
        }
        return offset
    }

    private func save(_ body: inout CollectionBody) throws(StoreError) {
        guard body.header.elements.byteCount <= limit, place.save(&body) else {
            throw .valueTooLarge(byteCount: body.byteCount, maximumByteCount: limit)
        }
    }
}

package import GridDeterminism
import GridIdentity
package import GridVersioning
private import Synchronization

/// What a store does with entries that hold collections.
package struct CollectionEntries {
    private let store: ShardedStore

    package init(of store: ShardedStore) { self.store = store }

    /// Whether large collections keep their latest changes, because there are other owners to send them to.
    package func keepJournals(_ keeps: Bool) { store.shared.collections.keepsJournals = keeps }

    /// Changes an entry as ``ShardedStore/update(forKey:_:at:newValue:readsValue:compresses:decide:)`` does, with an operation as the operand.
    ///
    /// With `countsAsRead` it is a hit or a miss.
    ///
    /// - Returns: `nil` unless the decision was ``EntryChange/operate(_:)``.
    package func update(
        forKey key: Span<UInt8>, _ fingerprint: KeyFingerprint, at now: WallTime, operand: Span<UInt8>,
        countsAsRead: Bool, decide: ShardedStore.EntryDecision
    ) throws(StoreError) -> CollectionReport? {
        try store.check(key: key, valueByteCount: 0)
        defer { store.trim(afterWriting: key, at: now) }
        return try store.shard(of: fingerprint.slot).withLock { (shard) throws(StoreError) in
            let held = store.heldEntry(key, fingerprint)
            if countsAsRead { _ = shard.count(ReadOutcome(reading: held, store.shared.tags) { $0 <= now }) }
            let change = EntryChange(
                of: held, store.settings.dictionary, store.shared.tags, readsValue: false, at: now, decide)
            guard case .operate(let terms) = change else {
                _ = try shard.make(change, ofKey: key, fingerprint, Span(), storedAs: Span(), .raw, at: now)
                return nil
            }
            return try shard.operate(operand, terms, forKey: key, fingerprint, at: now)
        }
    }

    /// Merges a collection of another owner.
    func merge(
        _ stored: Span<UInt8>, forKey key: Span<UInt8>, in slot: KeySlot, metadata: EntryMetadata,
        refillsEvicted: Bool, at now: WallTime
    ) throws(StoreError) -> MergeOutcome {
        let fingerprint = store.settings.fingerprint(of: key, in: slot)
        defer { store.trim(afterWriting: key, at: now) }
        return try store.shard(of: slot).withLock { (shard) throws(StoreError) in
            if !refillsEvicted, shard.table.mayHaveEvicted(key, fingerprint, since: metadata.version) {
                return .superseded
            }
            return try shard.withCollection(key, fingerprint, stored, at: now) {
                (held, bytes, shard) throws(StoreError) in
                try held.merge(bytes, metadata, in: &shard)
            }
        }
    }
}

/// How much of a large collection somebody wants.
package enum CollectionExtent: Hashable, Sendable {
    case whole
    /// No elements.
    case outline
    /// A patch for whoever holds this version, if there is one; otherwise all.
    case changes(since: Version)

    /// Whether these bytes of a collection are a patch.
    package static func isPatch(_ stored: Span<UInt8>) -> Bool {
        !stored.isEmpty && stored[0] == CollectionForm.patch.rawValue
    }
}

/// What all shards of a store do alike with collections.
final class CollectionPolicy: Sendable {
    private let journals = Atomic(false)

    var keepsJournals: Bool {
        get { journals.load(ordering: .relaxed) }
        set { journals.store(newValue, ordering: .relaxed) }
    }
}

extension Shard {
    mutating func operate(
        _ operand: Span<UInt8>, _ change: CollectionChange, forKey key: Span<UInt8>,
        _ fingerprint: KeyFingerprint,
        at now: WallTime
    ) throws(StoreError) -> CollectionReport {
        try withCollection(key, fingerprint, operand, at: now) { (held, operand, shard) throws(StoreError) in
            try held.carryOut(operand, change, in: &shard)
        }
    }

    /// Lends the entry of `key`, and `bytes` as a view.
    @inline(__always)
    mutating func withCollection<Value>(
        _ key: Span<UInt8>, _ fingerprint: KeyFingerprint, _ bytes: Span<UInt8> = Span(), at now: WallTime,
        _ body: (HeldCollection, ByteView, inout Shard) throws(StoreError) -> Value
    ) throws(StoreError) -> Value {
        try ByteView.lend(key) { key in
            ByteView.lend(bytes) { bytes in
                Result { () throws(StoreError) in
                    try body(HeldCollection(key, fingerprint, in: self, at: now), bytes, &self)
                }
            }
        }.get()
    }
}

extension Entry {
    /// The collection that the entry holds; a live one is not copied, and the shard must stay locked while it is used.
    func collectionBody() -> CollectionBody? {
        guard let kind = collectionKind else { return nil }
        // The lock keeps the bytes in place, and everybody else away from them.
        let bytes = unsafe UnsafeMutableRawBufferPointer(mutating: UnsafeRawBufferPointer(storedBytes))
        let view = unsafe ByteView(bytes.baseAddress, count: bytes.count)
        guard !isTombstone else { return CollectionBody(kind, flat: view) }
        let memory = unsafe ImageMemory(borrowing: bytes)
        return CollectionForm(of: view) == .paged
            ? CollectionBody(kind, paged: memory) : CollectionBody(kind, flat: memory)
    }

    /// Calls `body` with a collection as it travels; its shard must be locked.
    @inline(never)
    func visitCollection<Result>(_ extent: CollectionExtent, _ body: (Span<UInt8>) -> Result) -> Result {
        // The lock keeps the bytes in place.
        let stored = unsafe storedBytes
        guard unsafe stored[0] == CollectionForm.paged.rawValue else { return body(unsafe stored.span) }
        guard extent != .outline, let collection = collectionBody() else { return body(Span()) }
        var patch: [UInt8]?
        if case .changes(let base) = extent { patch = collection.patch(from: base, to: version) }
        let bytes = patch ?? collection.flatForm
        return body(bytes.span)
    }
}

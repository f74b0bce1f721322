private import GridCollections
package import GridDeterminism
import GridIdentity
package import GridVersioning

/// What a store does with entries that have an ``EntryLabel``.
package struct LabelledEntries {
    /// Is notified that a value has left the store because it had expired or was invalidated.
    ///
    /// It is called within the lock of a shard, so it must be brief and must not call the store.
    package typealias EndObserver = @Sendable (_ key: Span<UInt8>, Version, _ isInvalidated: Bool) -> Void

    private let store: ShardedStore

    package init(of store: ShardedStore) { self.store = store }

    package var fences: TagFences { store.shared.tags }

    /// Registers `observer` for the expiry or invalidation of every value, with or without a label.
    package func observeEnds(_ observer: @escaping EndObserver) {
        for shard in store.shards { shard.withLock { $0.table.endObserver = observer } }
    }

    /// Whether every write up to `stamp` has reached its owners, by the horizon up to which tombstones are dropped.
    package func isPastHorizon(_ stamp: HybridTimestamp, at now: WallTime) -> Bool {
        stamp.packed <= store.shared.horizon.forgottenStamp(at: now)
    }

    /// Whether the entries that were invalid at that revision of the ``fences`` are gone.
    package func hasSwept(since revision: UInt64) -> Bool {
        store.shards.allSatisfy { shard in shard.withLock { $0.invalidations.sweptRevision >= revision } }
    }

    /// Waits for the readers that may have found an entry before the sweep, and have yet to check its fences.
    package func waitForReaders() {
        for number in store.shards.indices { store.shared.readers.waitForReaders(ofShard: number) }
    }

    /// Reads as ``ShardedStore/visitValue(forKey:_:hasPassed:_:)`` does, but is fastest for an entry with a label.
    ///
    /// The value is copied into `bytes`, unless the entry has the `known` version. It is static for `gridbench loading`: making an
    /// instance retains the store.
    package static func copyValue(
        forKey key: Span<UInt8>, _ fingerprint: KeyFingerprint, from store: ShardedStore,
        unless known: Version?,
        hasPassed: (WallTime) -> Bool, into bytes: inout [UInt8]?
    ) -> ValueVisit {
        let isFound = store.reader.visitLikelyEntry(of: key, fingerprint, expectsLabel: true, hasPassed) {
            if let known, $0.version == known { return }
            // Safe because the entry stays in place during the visit.
            bytes = unsafe [UInt8]($0.label.rawValue)
        }
        guard !isFound else { return .found }
        var visit = ValueVisit.missing
        _ = store.reader.visitEntry(of: key, fingerprint, hasPassed) { entry, dictionary in
            visit = entry.isCollection ? .collection : .found
            if !entry.isCollection, entry.version != known { bytes = entry.valueCopy(dictionary) }
        }
        return visit
    }

    /// Changes an entry as ``ShardedStore/update(forKey:_:at:newValue:readsValue:compresses:within:decide:)`` does.
    ///
    /// `operand` is a label and the new value, or empty. With `seesKept`, an entry that its label keeps counts as live, and the
    /// decision is given the label in front of the value.
    package func update(
        forKey key: Span<UInt8>, _ fingerprint: KeyFingerprint, at now: WallTime, operand: Span<UInt8>,
        seesKept: Bool, within holding: HeldShard? = nil, decide: ShardedStore.EntryDecision
    ) throws(StoreError) {
        try store.configuration.check(key: key, valueByteCount: operand.count)
        guard let labelByteCount = operand.isEmpty ? 0 : EntryLabel.byteCount(beginning: operand) else {
            throw .corruptCompression(claimedByteCount: operand.count)
        }
        let (label, value) = (
            operand.extracting(first: labelByteCount), operand.extracting(droppingFirst: labelByteCount)
        )
        defer { if holding == nil { store.trim(afterWriting: key, at: now) } }
        try store.compressor.withStoredForm(of: value, behind: label) {
            (stored, encoding) throws(StoreError) in
            try store.shard(of: fingerprint.slot).withLock(unless: holding) { (shard) throws(StoreError) in
                shard.endExpired(key, fingerprint, at: now)
                let held = store.heldEntry(key, fingerprint)
                let change = change(
                    of: held, hasEnded: shard.table.hasEnded(held, at: now), showsLabel: seesKept,
                    readsValue: true, at: now, decide)
                try Admission(of: store).check(
                    change, storedByteCount: stored.count, forKey: key, over: held)
                _ = try shard.make(
                    change, ofKey: key, fingerprint, value, storedAs: stored, encoding, at: now)
            }
        }
    }

    /// Merges an entry of another replica, after checking that its bytes are what they claim.
    func merge(
        _ stored: Span<UInt8>, forKey key: Span<UInt8>, in slot: KeySlot, metadata: EntryMetadata,
        despiteEvictionsUpTo excluded: HybridTimestamp, at now: WallTime
    ) throws(StoreError) -> MergeOutcome {
        let byteCount = metadata.encoding.claimedByteCount
        guard let labelByteCount = EntryLabel.byteCount(beginning: stored) else {
            throw .corruptCompression(claimedByteCount: byteCount)
        }
        let value = stored.extracting(droppingFirst: labelByteCount)
        if value.count != byteCount {
            try store.configuration.check(block: value, claimedByteCount: byteCount)
        }
        func merge(_ stored: Span<UInt8>, _: EntryMetadata.Encoding) throws(StoreError) -> MergeOutcome {
            try store.mergeChecked(
                stored, forKey: key, in: slot, metadata: metadata, despiteEvictionsUpTo: excluded, at: now)
        }
        guard value.count == byteCount, store.settings.dictionary.covers(byteCount: byteCount) else {
            return try merge(stored, metadata.encoding)
        }
        return try store.compressor.withStoredForm(
            of: value, behind: stored.extracting(first: labelByteCount), merge)
    }

    /// Calls `decide`; with `showsLabel` it gets the label before the value, even for an expired entry that its label retains.
    func change(
        of held: Entry?, hasEnded: Bool, showsLabel: Bool, readsValue: Bool, at now: WallTime,
        _ decide: ShardedStore.EntryDecision
    ) -> EntryChange {
        let dictionary = store.settings.dictionary
        guard showsLabel, let held, held.isLabelled, !held.isExpired(at: now), !held.isInvalidated(by: fences)
        else {
            return EntryChange(
                of: held, hasEnded: hasEnded, dictionary, fences, readsValue: readsValue, at: now, decide)
        }
        held.noteUse()
        let bytes = held.withStoredEntry(dictionary) { $0.labelAndValue }
        return decide(held.metadata, bytes.span)
    }
}

extension Entry {
    /// Whether one of its tags was invalidated since the value was current.
    @inline(__always)
    func isInvalidated(by fences: @autoclosure () -> TagFences) -> Bool {
        isLabelled && fences().covers(label)
    }

    /// Calls `body` with the entry as it is replicated: an invalidated one is a tombstone.
    @inline(__always)
    func visitPortableForm(
        _ dictionary: LZ4Dictionary, _ fences: @autoclosure () -> TagFences,
        extent: CollectionExtent, wholeByteLimit: @autoclosure () -> Int = .max,
        _ body: (EntryMetadata, Span<UInt8>) -> Void
    ) {
        guard !isInvalidated(by: fences()) else { return body(.tombstone(version: version), Span()) }
        guard _fastPath(!isCollection) else {
            return visitCollection(extent, wholeByteLimit: wholeByteLimit()) { body(metadata, $0) }
        }
        // Safe because the caller keeps the entry in place.
        guard isCompressed else { return body(metadata, unsafe storedBytes.span) }
        withStoredEntry(dictionary) { $0.withPortableForm(body) }
    }
}

private import GridCollections
package import GridDeterminism
package import GridIdentity
package import GridVersioning

/// What a store does with entries that hold collections.
package struct CollectionEntries {
    private let store: ShardedStore

    package init(of store: ShardedStore) { self.store = store }

    /// Sets whether this node has peers; if so, large strings and collections keep journals of their changes for replication.
    package func note(hasPeers: Bool) { store.shared.collections.note(hasPeers: hasPeers) }

    /// Sets whether all members can fetch a collection in parts; until then none grows beyond the size of one message.
    package func note(areTransferredInParts: Bool) {
        store.shared.collections.areTransferredInParts = areTransferredInParts
    }

    func limits(ofKey key: Span<UInt8>) -> CollectionLimits {
        store.shard(of: KeySlot(of: key)).withLock {
            CollectionLimits(ofKey: key, $0.table.settings, $0.table.shared.keySpaces)
        }
    }

    /// Whether another copy may have elements that this one lacks, so that removing an absent element leaves a removal record.
    package var mayDiverge: Bool { store.shared.collections.mayDiverge }

    /// Whether a collection has been left with many removal records since ``takeNewRemovals()``.
    package var hasNewRemovals: Bool { store.shared.horizon.wantsRemovalStamp }

    /// Returns ``hasNewRemovals`` and resets it.
    package func takeNewRemovals() -> Bool { store.shared.horizon.takeNewRemovals() }

    /// Lets the collections of `slots` drop removal records up to `stamp`: all other copies have them, and no addition is missing here.
    package func forgetRemovals(upTo stamp: HybridTimestamp, in slots: SlotSet) {
        store.shared.horizon.advanceRemovals(to: stamp, in: slots)
    }

    /// Sets whether this node holds the only copy, in which case no removal records are needed.
    package func note(isSoleCopy: Bool) { store.shared.horizon.note(isSoleCopy: isSoleCopy) }

    /// Carries out the operation in `operand`, with the version and expiry that `decide` returns for the key's current entry.
    ///
    /// `decide` is called within the lock of the shard. With `countsAsRead` the operation is a hit or a miss, and stores nothing.
    ///
    /// - Returns: `nil`, having done nothing, if `decide` returns `nil`.
    package func operate(
        forKey key: Span<UInt8>, _ fingerprint: KeyFingerprint, at now: WallTime, operand: Span<UInt8>,
        countsAsRead: Bool, within holding: HeldShard? = nil,
        decide: (OperationHead?, _ held: EntryMetadata?, _ isLive: Bool) -> CollectionChange?
    ) throws(StoreError) -> CollectionReport? {
        try store.configuration.check(key: key, valueByteCount: 0)
        defer { if holding == nil, !countsAsRead { store.trim(afterWriting: key, at: now) } }
        return try store.shard(of: fingerprint.slot).withLock(unless: holding) { (shard) throws(StoreError) in
            let found = shard.location(of: key, fingerprint)
            var hasEnded = shard.table.hasEnded(found?.entry, at: now)
            if countsAsRead {
                let outcome =
                    hasEnded
                    ? .expired : ReadOutcome(reading: found?.entry, shard.table.shared.tags) { $0 <= now }
                let count = shard.count(outcome, of: fingerprint)
                if outcome == .hit, let entry = found?.entry {
                    store.reader.noteHit(of: entry, key, fingerprint, number: count)
                }
            }
            let location = shard.unexpired(found, of: key, fingerprint, at: now)
            let (entry, head) = (location?.entry, OperationHead(operand))
            var (metadata, isLive) = (entry?.metadata, entry?.isLive(at: now) == true)
            // A collection whose key has expired may be gone by now.
            if _slowPath(hasEnded) { (hasEnded, isLive) = (entry?.isCollection == true, false) }
            if let entry, entry.isInvalidated(by: shard.table.shared.tags) {
                (metadata, isLive) = (.tombstone(version: entry.version), false)
            }
            guard let terms = decide(head, metadata, isLive) else { return nil }
            try Admission(of: store).check(operation: operand, forKey: key)
            return try shard.withCollection(at: location, key, fingerprint, operand, at: now) {
                (held, operand, shard) throws(StoreError) in
                try held.carryOut(head, operand, terms, hasEnded: hasEnded, in: &shard)
            }
        }
    }

    /// When the next field of the hash under `key` expires; `nil` if none does.
    package func nextFieldExpiry(ofKey key: Span<UInt8>, at now: WallTime) -> WallTime? {
        let fingerprint = store.fingerprint(of: key)
        return store.shard(of: fingerprint.slot).withLock { shard in
            let time = shard.table.fieldClock.time(at: now).milliseconds
            return shard.location(of: key, fingerprint)?.entry.withCollection {
                $0.earliestExpiry(after: time)
            }?
            .map { WallTime(milliseconds: $0) }
        }
    }

    /// How many bytes of changes a patch of the collection under `key` can span; `nil` without a journal.
    package func journalByteCount(ofKey key: Span<UInt8>) -> Int? {
        let fingerprint = store.fingerprint(of: key)
        let capacity = store.shard(of: fingerprint.slot).withLock { shard in
            shard.location(of: key, fingerprint)?.entry.withCollection { $0.header.journal.capacity }
        }
        return capacity.flatMap { $0 > 0 ? $0 * 3 / 4 : nil }
    }

    /// A copy of the entry of `key`, with a collection in its flat form, which had about `byteCount` bytes a moment ago.
    func copy(ofKey key: Span<UInt8>, byteCount: Int) -> (EntryMetadata, [UInt8])? {
        let fingerprint = store.fingerprint(of: key)
        // Touches the memory beforehand, because its page faults take ten times as long as the copying.
        var (bytes, metadata) = (
            [UInt8](repeating: 1, count: byteCount + byteCount / 16), EntryMetadata?.none
        )
        bytes.removeAll(keepingCapacity: true)
        store.shard(of: fingerprint.slot).withLock { _ in
            guard let entry = store.heldEntry(key, fingerprint) else { return }
            if entry.withCollection({ $0.appendFlatForm(to: &bytes) }) != nil {
                return metadata = entry.metadata
            }
            entry.visitPortableForm(store.settings.dictionary, store.shared.tags, extent: .flat) {
                metadata = $0
                bytes.append(copying: $1)
            }
        }
        return metadata.map { ($0, bytes) }
    }

    /// Merges a collection of another owner.
    func merge(
        _ stored: Span<UInt8>, forKey key: Span<UInt8>, in slot: KeySlot, metadata: EntryMetadata,
        despiteEvictionsUpTo excluded: HybridTimestamp, at now: WallTime
    ) throws(StoreError) -> MergeOutcome {
        guard stored.count > store.shared.collections.wholeByteLimit(store.settings, forPeers: false),
            !CollectionExtent.isPatch(stored)
        else {
            return try merge(stored, or: nil, metadata, forKey: key, in: slot, despite: excluded, at: now)
        }
        // A large flat form is built without the lock, and only if a reference to it would not do.
        let reference = CollectionForm.reference(toByteCount: stored.count)
        let outcome = try merge(
            reference.span, forKey: key, in: slot, metadata: metadata, despiteEvictionsUpTo: excluded, at: now
        )
        guard outcome == .lacksBase else { return outcome }
        let assembly = try CollectionAssembly(ofKey: key, metadata, records: stored, in: store, at: now)
        while assembly.compare(withCopyOf: key) {}
        return try merge(assembly, forKey: key, despiteEvictionsUpTo: excluded, at: now)
    }

    /// Merges a complete assembly, which is of no use afterwards.
    package func merge(
        _ assembly: CollectionAssembly, forKey key: Span<UInt8>,
        despiteEvictionsUpTo excluded: HybridTimestamp,
        at now: WallTime
    ) throws(StoreError) -> MergeOutcome {
        guard !store.isFlushed(assembly.metadata.version, ofKey: key) else { return .superseded }
        defer { withExtendedLifetime(assembly) {} }
        return try merge(
            Span(), or: (assembly.place, assembly.inclusion), assembly.metadata, forKey: key,
            in: KeySlot(of: key), despite: excluded, at: now)
    }

    /// Gives up a collection that cannot be assembled: it counts as evicted, and so does an older copy.
    package func refuse(_ version: Version, ofKey key: Span<UInt8>) {
        let fingerprint = store.fingerprint(of: key)
        store.shard(of: fingerprint.slot).withLock { shard in
            shard.table.noteRefusal(of: version, slotIndex: fingerprint.slotIndex)
            shard.evict(key, fingerprint, olderThan: version)
        }
    }

    private func merge(
        _ stored: Span<UInt8>, or assembled: (GrowableEntry, CollectionInclusion?)?,
        _ metadata: EntryMetadata, forKey key: Span<UInt8>, in slot: KeySlot,
        despite excluded: HybridTimestamp, at now: WallTime
    ) throws(StoreError) -> MergeOutcome {
        let fingerprint = store.settings.fingerprint(of: key, in: slot)
        defer { store.trim(afterWriting: key, at: now) }
        return try store.shard(of: slot).withLock { (shard) throws(StoreError) in
            if shard.table.mayHaveEvicted(key, fingerprint, since: metadata.version, after: excluded) {
                return .superseded
            }
            return try shard.withCollection(key, fingerprint, stored, at: now) {
                (held, bytes, shard) throws(StoreError) in
                guard let (place, inclusion) = assembled else {
                    return try held.merge(bytes, metadata, in: &shard)
                }
                return try held.merge(place.open(), metadata, at: place, after: inclusion, in: &shard)
            }
        }
    }
}

extension Shard {
    mutating func operate(
        _ operand: Span<UInt8>, _ change: CollectionChange, forKey key: Span<UInt8>,
        _ fingerprint: KeyFingerprint, hasEnded: Bool, at now: WallTime
    ) throws(StoreError) -> CollectionReport {
        try withCollection(key, fingerprint, operand, at: now) { (held, operand, shard) throws(StoreError) in
            try held.carryOut(
                OperationHead(reading: operand), operand, change, hasEnded: hasEnded, in: &shard)
        }
    }

    /// Where the entry of `key` is, whatever it holds; `nil` if that is flushed.
    @inline(__always)
    func location(of key: Span<UInt8>, _ fingerprint: KeyFingerprint) -> HashIndex.Location? {
        table.directory.find(key, fingerprint).flatMap { table.isFlushed($0.entry) ? nil : $0 }
    }

    /// Removes the entry if it has expired, and returns the location of the key's remaining entry or tombstone, if any.
    @inline(__always)
    fileprivate mutating func unexpired(
        _ found: HashIndex.Location?, of key: Span<UInt8>, _ fingerprint: KeyFingerprint, at now: WallTime
    ) -> HashIndex.Location? {
        guard let held = found, _slowPath(held.entry.isExpired(at: now)) else { return found }
        endExpired(key, fingerprint, at: now)
        return location(of: key, fingerprint)
    }

    /// Calls `body` with the entry of `key` as a ``HeldCollection``, and with a view of `bytes`.
    @inline(__always)
    mutating func withCollection<Value>(
        _ key: Span<UInt8>, _ fingerprint: KeyFingerprint, _ bytes: Span<UInt8> = Span(), at now: WallTime,
        _ body: (consuming HeldCollection, ByteView, inout Shard) throws(StoreError) -> Value
    ) throws(StoreError) -> Value {
        try withCollection(
            at: location(of: key, fingerprint), key, fingerprint, bytes, at: now, body)
    }

    @inline(__always)
    fileprivate mutating func withCollection<Value>(
        at location: HashIndex.Location?, _ key: Span<UInt8>, _ fingerprint: KeyFingerprint,
        _ bytes: Span<UInt8>,
        at now: WallTime,
        _ body: (consuming HeldCollection, ByteView, inout Shard) throws(StoreError) -> Value
    ) throws(StoreError) -> Value {
        try ByteView.lend(key) { key in
            ByteView.lend(bytes) { bytes in
                Result { () throws(StoreError) in
                    try body(HeldCollection(key, fingerprint, location, in: self, at: now), bytes, &self)
                }
            }
        }.get()
    }
}

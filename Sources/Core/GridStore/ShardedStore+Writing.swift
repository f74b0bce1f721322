private import GridCollections
package import GridDeterminism
package import GridIdentity
package import GridVersioning

extension ShardedStore {
    /// Merges an entry of another replica, as it is stored there.
    ///
    /// Merging is a join: it keeps the newer version, and between two contents of one version the greater (a
    /// tombstone before a value). So it is commutative, associative and idempotent, whatever the clock says. The
    /// value of a tombstone is ignored, and so is an entry behind a flush fence.
    ///
    /// An entry for an absent key is ignored if an entry at least as recent was evicted from its slot, which may have been a newer
    /// version of the same key; evictions of entries stamped up to `excluded` do not count. If `isAdmitted`, the ``Admission`` check is
    /// skipped.
    ///
    /// - Throws: ``StoreError`` when a limit is exceeded or compressed bytes are corrupt. If there is no room, the key's older entry is
    ///   evicted too, because a miss is better than an outdated value.
    package func merge(
        _ stored: Span<UInt8>, forKey key: Span<UInt8>, in slot: KeySlot, metadata: EntryMetadata,
        despiteEvictionsUpTo excluded: HybridTimestamp = .maximum, isAdmitted: Bool = false,
        at now: WallTime
    ) throws(StoreError) -> MergeOutcome {
        try configuration.check(key: key, valueByteCount: metadata.isCollection ? 0 : stored.count)
        guard !isFlushed(metadata.version, ofKey: key) else { return .superseded }
        if case .lz4(let claimedByteCount) = metadata.encoding {
            try configuration.check(block: stored, claimedByteCount: claimedByteCount)
        }
        do throws(StoreError) {
            if _slowPath(shared.pins.pinsAny), !isAdmitted {
                try Admission(of: self).check(copy: stored, metadata, forKey: key, in: slot)
            }
            if metadata.isCollection {
                return try CollectionEntries(of: self).merge(
                    stored, forKey: key, in: slot, metadata: metadata, despiteEvictionsUpTo: excluded, at: now
                )
            }
            if metadata.isLabelled {
                return try LabelledEntries(of: self).merge(
                    stored, forKey: key, in: slot, metadata: metadata, despiteEvictionsUpTo: excluded, at: now
                )
            }
            if settings.dictionary.covers(byteCount: stored.count), metadata.encoding == .raw,
                !metadata.isTombstone
            {
                return try compressAndMerge(
                    stored, forKey: key, in: slot, metadata: metadata, despiteEvictionsUpTo: excluded, at: now
                )
            }
            return try mergeChecked(
                stored, forKey: key, in: slot, metadata: metadata, despiteEvictionsUpTo: excluded, at: now)
        } catch {
            let fingerprint = settings.fingerprint(of: key, in: slot)
            shard(of: slot).withLock { $0.evict(key, fingerprint, olderThan: metadata.version) }
            throw error
        }
    }

    /// Stores a value of a given version: compresses it if that pays, and merges it.
    package func store(
        _ value: Span<UInt8>, forKey key: Span<UInt8>, in slot: KeySlot, version: Version,
        expiry: WallTime? = nil, at now: WallTime
    ) throws(StoreError) -> MergeOutcome {
        let fingerprint = settings.fingerprint(of: key, in: slot)
        let write = try store(value, forKey: key, fingerprint, expiry: expiry, at: now) { _, _, _ in version }
        return write?.outcome ?? .superseded
    }

    /// Gives a write its version, or declines it; it runs within the lock of the shard and must not call the store.
    package typealias Stamping = (_ key: Span<UInt8>, KeySlot, _ now: WallTime) -> Version?
    package typealias StampedWrite = (version: Version, outcome: MergeOutcome)

    /// Stores a write that originates on this node, with the version that `stamp` assigns under the shard's lock.
    ///
    /// - Returns: `nil`, having done nothing, if `stamp` returns `nil`.
    package func store(
        _ value: Span<UInt8>, forKey key: Span<UInt8>, _ fingerprint: KeyFingerprint, expiry: WallTime?,
        at now: WallTime, stamp: Stamping
    ) throws(StoreError) -> StampedWrite? {
        try configuration.check(key: key, valueByteCount: value.count)
        guard compressor.isWorthTrying(byteCount: value.count) || shared.keySpaces.isLimited(spaceOf: key)
        else {
            // Separate from the other merges, so that the compiler can specialise it for raw values.
            @inline(always)
            func mergeRaw(into shard: inout sending Shard) throws(StoreError) -> sending StampedWrite? {
                shard.table.digests.prefetch(slotIndex: fingerprint.slotIndex, stampedAt: now, expiry: expiry)
                guard let version = stamp(key, fingerprint.slot, now) else { return nil }
                let outcome = try shard.merge(
                    value, EntryMetadata(version: version, expiry: expiry), forKey: key, fingerprint, at: now)
                return (version, outcome)
            }
            defer { memory.repayOverdraft(at: now) }
            return try shard(of: fingerprint.slot).withLock(mergeRaw)
        }
        // Checks the size first, because a refusal in the shard would record the eviction of a write that no other owner has.
        let maximum = maximumValueByteCount(forKey: key)
        guard value.count <= maximum else {
            throw .valueTooLarge(byteCount: value.count, maximumByteCount: maximum)
        }
        return try write(value, forKey: key, fingerprint, expiry: expiry, at: now, stamp: stamp)
    }

    @inline(never)
    private func write(
        _ value: Span<UInt8>, forKey key: Span<UInt8>, _ fingerprint: KeyFingerprint, expiry: WallTime?,
        at now: WallTime, stamp: Stamping
    ) throws(StoreError) -> StampedWrite? {
        var version: Version?
        let outcome = try update(forKey: key, fingerprint, at: now, newValue: value, readsValue: false) {
            _, _ in
            version = stamp(key, fingerprint.slot, now)
            return version.map { .store(version: $0, expiry: expiry) } ?? .none
        }
        return version.map { ($0, outcome ?? .superseded) }
    }

    @inline(never)
    private func compressAndMerge(
        _ value: Span<UInt8>, forKey key: Span<UInt8>, in slot: KeySlot, metadata: EntryMetadata,
        despiteEvictionsUpTo excluded: HybridTimestamp, at now: WallTime
    ) throws(StoreError) -> MergeOutcome {
        try compressor.withStoredForm(of: value) { (stored, encoding) throws(StoreError) in
            try mergeChecked(
                stored, forKey: key, in: slot, metadata: metadata.encoded(as: encoding),
                despiteEvictionsUpTo: excluded, at: now)
        }
    }

    /// Deletes a key: merges a tombstone.
    package func delete(
        _ key: Span<UInt8>, in slot: KeySlot, version: Version, at now: WallTime
    ) throws(StoreError) -> MergeOutcome {
        try configuration.check(key: key, valueByteCount: 0)
        return try mergeChecked(
            Span(), forKey: key, in: slot, metadata: .tombstone(version: version), at: now)
    }

    /// Decides what becomes of an entry.
    ///
    /// It receives the key's metadata, even for a tombstone or an expired entry, and the uncompressed value if the entry is live.
    /// Without `readsValue`, an empty span stands in for a value that is not stored raw. It runs within the shard's lock and must not
    /// call the store.
    package typealias EntryDecision = (_ held: EntryMetadata?, _ liveValue: Span<UInt8>?) -> EntryChange

    /// Keeps other writers away from `keys`, which are in `slot`, while `body` reads and changes them by the calls that take a held shard.
    package func hold(_ keys: [[UInt8]], in slot: KeySlot, at now: WallTime, _ body: (HeldShard) -> Void) {
        let locked = shard(of: slot)
        locked.withLock { shard in
            let address = unsafe withUnsafeMutablePointer(to: &shard) { UInt(bitPattern: $0) }
            body(HeldShard(number: locked.number, address: address))
        }
        for key in keys { trim(afterWriting: key.span, at: now) }
    }

    /// Changes an entry depending on what it is, with no other write in between.
    ///
    /// `readsValue`: whether the decision depends on the value itself. If not, the value is not decompressed under the lock.
    ///
    /// `compresses`: whether `newValue` may be stored as a whole, and so is to be compressed first.
    ///
    /// - Returns: `nil` if `decide` chose no change, or changed the expiry of a key without a live entry.
    package func update(
        forKey key: Span<UInt8>, _ fingerprint: KeyFingerprint, at now: WallTime, newValue: Span<UInt8>,
        readsValue: Bool = true, compresses: Bool = true, within holding: HeldShard? = nil,
        decide: EntryDecision
    ) throws(StoreError) -> MergeOutcome? {
        try configuration.check(key: key, valueByteCount: newValue.count)
        defer { if holding == nil { trim(afterWriting: key, at: now) } }
        return try compressor.withStoredForm(of: compresses ? newValue : Span()) {
            (stored, encoding) throws(StoreError) in
            try shard(of: fingerprint.slot).withLock(unless: holding) { (shard) throws(StoreError) in
                var held = heldEntry(key, fingerprint)
                if _slowPath(held?.isExpired(at: now) == true) {
                    shard.endExpired(key, fingerprint, at: now)
                    held = heldEntry(key, fingerprint)
                }
                var isLive = false
                let change = EntryChange(
                    of: held, hasEnded: shard.table.hasEnded(held, at: now), settings.dictionary, shared.tags,
                    readsValue: readsValue, at: now
                ) { metadata, value in
                    isLive = value != nil
                    return decide(metadata, value)
                }
                try Admission(of: self).check(
                    change, storedByteCount: stored.count, forKey: key, over: held)
                return try shard.make(
                    change, overLabel: isLive && held?.isLabelled == true, ofKey: key, fingerprint, newValue,
                    storedAs: stored, encoding, at: now)
            }
        }
    }

    func mergeChecked(
        _ stored: Span<UInt8>, forKey key: Span<UInt8>, in slot: KeySlot, metadata: EntryMetadata,
        despiteEvictionsUpTo excluded: HybridTimestamp = .maximum, at now: WallTime
    ) throws(StoreError) -> MergeOutcome {
        let fingerprint = settings.fingerprint(of: key, in: slot)
        defer { trim(afterWriting: key, at: now) }
        return try shard(of: slot).withLock { (shard) throws(StoreError) in
            if shard.table.mayHaveEvicted(key, fingerprint, since: metadata.version, after: excluded) {
                return .superseded
            }
            return try shard.admit(stored, metadata, forKey: key, fingerprint, at: now)
        }
    }
}

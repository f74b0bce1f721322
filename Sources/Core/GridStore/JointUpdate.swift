private import GridCollections
package import GridDeterminism
import GridIdentity

/// Changes of several entries, with no other write in between.
package struct JointUpdate {
    package typealias Decision = (_ index: Int, _ held: EntryMetadata?, _ liveValue: Span<UInt8>?) ->
        EntryChange
    private typealias Prepared = (KeyFingerprint, stored: [UInt8], EntryMetadata.Encoding)

    /// How many shards one caller may lock at a time: each takes room on the stack.
    private static let maximumLockCount = 1_024

    private let store: ShardedStore
    private let holding: HeldShard?

    /// If `holding` is given, all keys must belong to that locked shard.
    package init(of store: ShardedStore, within holding: HeldShard? = nil) {
        (self.store, self.holding) = (store, holding)
    }

    /// Whether entries of so many slots can be changed together.
    package func canLock(slotCount: Int) -> Bool { min(slotCount, store.shardCount) <= Self.maximumLockCount }

    /// Changes entries one after the other, with no other write in between.
    ///
    /// `decide` is called for each update in turn, with its index, and sees the earlier changes. Readers see all changes or none. An
    /// entry that is evicted for one update is restored for a later one. `report` receives the result of each collection operation
    /// before the next decision. The caller checks the ``Admission`` beforehand, once for all updates.
    ///
    /// - Returns: why updates could not be made; `nil` for those that could.
    /// - Precondition: ``canLock(slotCount:)`` returns `true` for the slots of the keys.
    package func make(
        _ updates: [PlannedUpdate], at now: WallTime, hearing report: (CollectionReport) -> Void = { _ in },
        decide: Decision
    ) -> [StoreError?] {
        // Compresses before locking, so that other threads do not wait for it.
        let prepared = prepare(updates)
        // The loops go by index, because a copy of each update would retain and release its key and value.
        for index in updates.indices where updates[index].readsParts {
            let key = updates[index].key
            ValueExpansion(in: store).expand(key.span, prepared[index].0, at: now, within: holding)
        }
        var failures: [StoreError?] = []
        var isNeeded = [Bool](repeating: false, count: store.shards.count)
        for index in updates.indices { isNeeded[store.shard(of: updates[index].slot).number] = true }
        var lockedShards = LockedShards(count: store.shards.count)
        if let holding { lockedShards.include(holding) }
        let shards = store.shards.filter { isNeeded[$0.number] }
        lockedShards.lock(shards[...]) { locks in
            failures = make(
                updates, prepared, within: locks, of: shards, at: now, hearing: report, decide: decide)
        }
        for index in updates.indices where holding == nil {
            let key = updates[index].key
            store.trim(afterWriting: key.span, at: now)
        }
        return failures
    }

    private func prepare(_ updates: [PlannedUpdate]) -> [Prepared] {
        updates.map { update in
            let fingerprint = store.settings.fingerprint(of: update.key.span, in: update.slot)
            guard update.labelUse != .operates, !update.newValue.isEmpty else {
                return (fingerprint, update.newValue, EntryMetadata.Encoding.raw)
            }
            let (bytes, start) = (update.newValue.span, update.labelByteCount ?? 0)
            return store.compressor.withStoredForm(
                of: bytes.extracting(droppingFirst: start), behind: bytes.extracting(first: start)
            ) { stored, encoding in
                (fingerprint, encoding == .raw ? update.newValue : [UInt8](copying: stored), encoding)
            }
        }
    }

    /// Freezes the tag fences if needed: an invalidation takes no shard lock, and must not hide an entry between two updates.
    private func make(
        _ updates: [PlannedUpdate], _ prepared: [Prepared], within lockedShards: borrowing LockedShards,
        of shards: [LockedShard], at now: WallTime, hearing report: (CollectionReport) -> Void,
        decide: Decision
    ) -> [StoreError?] {
        var failures: [StoreError?] = []
        func run() {
            failures = makeEach(
                updates, prepared, within: lockedShards, of: shards, at: now, hearing: report, decide: decide)
        }
        let hasLabels =
            updates.count > 1
            && updates.indices.contains { index in
                let key = updates[index].key
                return updates[index].labelUse == .stores
                    || store.heldEntry(key.span, prepared[index].0)?.isLabelled == true
            }
        if hasLabels { store.shared.tags.freeze(during: run) } else { run() }
        return failures
    }

    private func makeEach(
        _ updates: [PlannedUpdate], _ prepared: [Prepared], within lockedShards: borrowing LockedShards,
        of shards: [LockedShard], at now: WallTime, hearing report: (CollectionReport) -> Void,
        decide: Decision
    ) -> [StoreError?] {
        var failures: [StoreError?] = Array(repeating: nil, count: updates.count)
        var saved: [SavedEntry?]?
        var created: [Int] = []
        defer { for shard in shards { shard.directory.endJointUpdate() } }
        for index in updates.indices {
            let update = updates[index]
            let (fingerprint, stored, encoding) = prepared[index]
            let key = update.key.span
            do throws(StoreError) {
                try store.configuration.check(key: key, valueByteCount: update.newValue.count)
                guard update.labelByteCount != nil else {
                    throw .corruptCompression(claimedByteCount: update.newValue.count)
                }
                if saved?.isEmpty == false, let entry = saved?[index],
                    store.heldEntry(key, fingerprint) == nil
                {
                    let bytes = entry.stored
                    try lockedShards.withShard(store.shard(of: update.slot).number) {
                        (shard) throws(StoreError) in
                        guard entry.metadata.isCollection else {
                            _ = try shard.merge(
                                bytes.span, entry.metadata, forKey: key, fingerprint, at: now)
                            return
                        }
                        shard.restore(bytes.span, entry.metadata, forKey: key, fingerprint, at: now)
                    }
                }
                var (held, hasEnded) = (Entry?.none, false)
                try lockedShards.withShard(store.shard(of: update.slot).number) { shard in
                    shard.endExpired(key, fingerprint, at: now)
                    held = store.heldEntry(key, fingerprint)
                    hasEnded =
                        shard.table.hasEnded(held, at: now)
                        || update.deadline.map { $0 <= shard.table.fieldClock.time(at: now) } ?? false
                }
                var isLive = false
                let wasHeld = held?.isValueless == false
                let change = LabelledEntries(of: store).change(
                    of: held, hasEnded: hasEnded,
                    showsLabel: update.labelUse == .reads && held?.isLive(at: now) == true,
                    readsValue: update.readsValue
                        && (update.maximumReadByteCount == .max
                            || held?.outline.byteCount ?? 0 <= update.maximumReadByteCount
                            || held?.isCollection == true),
                    at: now
                ) { metadata, value in
                    isLive = value != nil
                    return decide(index, metadata, value)
                }
                if saved == nil, change != .none {
                    for shard in shards { shard.directory.beginJointUpdate() }
                    saved = SavedEntry.copies(for: updates, after: index, in: store, at: now) {
                        prepared[$0].0
                    }
                }
                try lockedShards.withShard(store.shard(of: update.slot).number) {
                    (shard) throws(StoreError) in
                    if case .operate(let terms) = change {
                        return report(
                            try shard.operate(
                                stored.span, terms, forKey: key, fingerprint, hasEnded: hasEnded, at: now))
                    }
                    _ = try shard.make(
                        change,
                        overLabel: isLive && held?.isLabelled == true && update.labelUse != .stores,
                        ofKey: key, fingerprint,
                        update.newValue.span, storedAs: stored.span,
                        encoding, at: now)
                }
                // Marks the entry as used, so that making room for these updates does not evict it.
                let isLimited = store.shared.keySpaces.isLimited(spaceOf: key)
                if updates.count > 1 || isLimited, let entry = store.heldEntry(key, fingerprint) {
                    if !wasHeld, !isLimited { created.append(index) }
                    entry.noteUse()
                }
            } catch {
                failures[index] = error
            }
        }
        // Otherwise a bulk load would skip probation, and displace what is in use.
        for index in created {
            let key = updates[index].key
            store.heldEntry(key.span, prepared[index].0)?.forgetUse()
        }
        return failures
    }
}

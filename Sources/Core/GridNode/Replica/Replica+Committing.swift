import GridCollections
package import GridDeterminism
package import GridIdentity
package import GridPlacement
package import GridReplication
package import GridStore
package import GridVersioning

/// The one path of a write that begins at this node: stamp and store, `commit` for those who watch, then the outboxes.
extension Replica {
    /// A write that was stamped here, and stored if this node owns the key.
    package struct AcceptedWrite: Sendable {
        package let slot: KeySlot
        package let version: Version
        package let ownership: Ownership
        package let owners: OwnerList
        package let isHeldLocally: Bool
        /// The entry, when it is not held here.
        package let carried: StoredForm?
        /// The outboxes that bring the news to members with a copy, and whose flusher must be woken.
        let wokenByNews: [Outbox]
        var delta: ValueDelta?
    }

    /// A write that was made here, and is on its way to the other owners.
    package struct LocalWrite: Sendable {
        package let version: Version
        /// The outboxes whose flushers must be woken.
        package let wokenOutboxes: [Outbox]
    }

    // MARK: On the thread of whoever asks

    /// Makes a change if it depends on nothing, `concern` asks for no other copy, and this node may stamp it.
    ///
    /// That is the primary of the slot, and with the concern `local` any owner.
    ///
    /// - Returns: `nil`, having done nothing, when the data plane has to do it.
    package func writeLocally(
        _ update: EntryUpdate, _ concern: WriteConcern, at wall: WallTime
    ) throws(OperationFailure) -> LocalWrite? {
        guard update.isBlind, update.labelling == .none else { return nil }
        let (key, (value, expiry)) = (update.key, update.blindContent(at: wall))
        var woken: [Outbox] = []
        let bytes = value ?? []
        let version = try commitLocally(
            bytes.span, isDeletion: value == nil, forKey: key.span, store.fingerprint(of: key.span),
            expiry: expiry, concern, at: wall, waking: &woken)
        return version.map { LocalWrite(version: $0, wokenOutboxes: woken) }
    }

    /// Stores a value, whatever there is, if this node may stamp it and needs no other copy.
    ///
    /// Value and key go into the store without being copied before. Outboxes whose flushers must be woken are added to `woken`.
    ///
    /// - Returns: the version of the write, or `nil`, having done nothing, when the data plane has to do it.
    package func storeLocally(
        _ value: Span<UInt8>, forKey key: Span<UInt8>,
        _ fingerprint: KeyFingerprint, expiry: WallTime?,
        _ concern: WriteConcern, at wall: WallTime, waking woken: inout [Outbox]
    ) throws(OperationFailure) -> Version? {
        try commitLocally(
            value, isDeletion: false, forKey: key, fingerprint, expiry: expiry, concern, at: wall,
            waking: &woken)
    }

    @inline(__always)
    private func commitLocally(
        _ value: Span<UInt8>, isDeletion: Bool, forKey key: Span<UInt8>, _ fingerprint: KeyFingerprint,
        expiry: WallTime?, _ concern: WriteConcern, at wall: WallTime, waking woken: inout [Outbox]
    ) throws(OperationFailure) -> Version? {
        let slot = fingerprint.slot
        // The data plane says what is wrong.
        guard mayStamp(in: slot, concern), servesUsers, Self.isValid(keyByteCount: key.count),
            !backPressure.isPossible(at: wall),
            let version = try stampAndStore(
                value, isDeletion: isDeletion, forKey: key, fingerprint, expiry: expiry, concern, at: wall)
        else { return nil }
        if isDeletion { recentWrites.noteRemoval() }
        commit(version, ofKey: key, in: slot, as: isDeletion ? .deleted : .stored)
        // Asked after the entry was stored: whoever joins later finds it there.
        if !slots.isAlone { try sendToOthers(version, ofKey: key, in: slot, concern, waking: &woken) }
        return version
    }

    @inline(always)
    private func mayStamp(in slot: KeySlot, _ concern: WriteConcern) -> Bool {
        switch concern {
        case .one: PlantedDefect.unorderedWrite.isPlanted ? owns(slot) : primacy.confirmed.contains(slot)
        case .local: owns(slot)
        case .quorum, .all: false
        }
    }

    @inline(never)
    private func sendToOthers(
        _ version: Version, ofKey key: Span<UInt8>, in slot: KeySlot, _ concern: WriteConcern,
        waking woken: inout [Outbox]
    ) throws(OperationFailure) {
        let write = acceptedWrite(ofKey: key, version: version, in: slot, carried: nil)
        if concern == .local { recentWrites.noteUnordered(at: version.timestamp.wall) }
        // The slot may have gone to somebody else just now, who then has to be told.
        if !write.ownership.owns(slot) { recentWrites.note(slot, at: version.timestamp.wall) }
        let hasOthers = write.owners.contains { $0 != write.ownership.localIndex }
        woken +=
            hasOthers ? try replicate(write, key: [UInt8](copying: key), to: write.owners) : write.wokenByNews
    }

    // MARK: For a data plane

    /// Stamps a change that does not depend on the current entry, and stores it if this node owns the key.
    package func accept(_ update: EntryUpdate, at wall: WallTime) throws(OperationFailure) -> AcceptedWrite {
        precondition(update.isBlind, "a conditional update is decided, not accepted")
        try checkIsServing()
        try check(key: update.key)
        let slot = KeySlot(of: update.key.span)
        let ownership = ownership
        guard ownership.localIndex != nil, ownership.table.ownerCount > 0 else { throw .notReady }
        let (value, expiry) = update.blindContent(at: wall)
        let (key, bytes) = (update.key, value ?? [])
        try check(valueByteCount: bytes.count, forKey: key)
        var stored: Version?
        if ownership.owns(slot) {
            stored = try stampAndStore(
                bytes.span, isDeletion: value == nil, forKey: key.span, store.fingerprint(of: key.span),
                expiry: expiry, .local, at: wall)
        }
        let version = stored ?? nextVersion(at: wall)
        var carried: StoredForm?
        if stored == nil {
            let metadata =
                value == nil ? .tombstone(version: version) : EntryMetadata(version: version, expiry: expiry)
            carried = StoredForm(metadata: metadata, bytes: bytes)
        }
        commit(version, ofKey: key.span, in: slot, as: value == nil ? .deleted : .stored)
        return acceptedWrite(ofKey: key.span, version: version, in: slot, carried: carried)
    }

    /// Requires that a key can have so long a value.
    package func check(valueByteCount: Int, forKey key: [UInt8]) throws(OperationFailure) {
        let maximum = store.maximumValueByteCount(forKey: key.span)
        guard valueByteCount <= maximum else {
            throw .valueTooLarge(byteCount: valueByteCount, maximum: maximum)
        }
    }

    // MARK: Steps

    @inline(__always)
    func nextVersion(at wall: WallTime) -> Version {
        Version(timestamp: clock.stamp(at: wall), origin: origin)
    }

    /// Asks for permission and takes the stamp within the lock of the shard, as an edit does; `nil` when it is not permitted.
    ///
    /// With an earlier stamp, an edit of the old value on another thread could get a later one and undo the write.
    @inline(__always)
    private func stampAndStore(
        _ value: Span<UInt8>, isDeletion: Bool, forKey key: Span<UInt8>, _ fingerprint: KeyFingerprint,
        expiry: WallTime?, _ concern: WriteConcern, at wall: WallTime
    ) throws(OperationFailure) -> Version? {
        @inline(__always)
        func write(_ stamp: ShardedStore.Stamping) throws(StoreError) -> Version? {
            isDeletion
                ? try store.delete(key, fingerprint, at: wall, stamp: stamp)?.version
                : try store.store(value, forKey: key, fingerprint, expiry: expiry, at: wall, stamp: stamp)?
                    .version
        }
        do throws(StoreError) {
            // A closure that captures only this object is called without a thunk.
            return try concern == .one
                ? write { stamp($0, in: $1, .one, at: $2) } : write { stamp($0, in: $1, .local, at: $2) }
        } catch {
            throw OperationFailure(error)
        }
    }

    @inline(__always)
    private func stamp(_ key: Span<UInt8>, in slot: KeySlot, _ concern: WriteConcern, at wall: WallTime)
        -> Version?
    {
        if case .one = concern, !mayStamp(in: slot, .one) { return nil }
        guard locks.isEmpty, !audience.exists else { return stampObserved(key, in: slot, concern, at: wall) }
        return nextVersion(at: wall)
    }

    /// The key may be locked or watched.
    @inline(never)
    private func stampObserved(
        _ key: Span<UInt8>, in slot: KeySlot, _ concern: WriteConcern, at wall: WallTime
    ) -> Version? {
        if case .one = concern, locks.mayHold(key) { return nil }
        endAbsence(ofKey: key, in: slot)
        return nextVersion(at: wall)
    }

    /// Called within the lock of the shard: a transaction that takes it next must not find the key untouched, even if it is gone again.
    @inline(__always)
    func endAbsence(ofKey key: Span<UInt8>, in slot: KeySlot) {
        if _slowPath(audience.exists) { watchedAbsences.noteChange(ofKey: key, in: slot) }
    }

    /// Makes a write that was stamped here known to everything at this node that follows the key.
    @inline(__always)
    func commit(_ version: Version, ofKey key: Span<UInt8>, in slot: KeySlot, as effect: ChangeEffect) {
        counters.count(.accepted)
        if case .expired = effect { store.tellExpiry(of: version, ofKey: key) }
        if _slowPath(audience.exists) { tellAudience(of: version, ofKey: key, in: slot, effect) }
    }

    @inline(never)
    private func tellAudience(
        of version: Version, ofKey key: Span<UInt8>, in slot: KeySlot, _ effect: ChangeEffect
    ) {
        hotCache.hearNews(ofKey: key, version)
        if effect.isVisible {
            noteChange(ofKey: key, in: slot, to: version)
        } else {
            waits.noteChange(ofKey: key)
        }
        if let kind = effect.kind { changeLog.note(kind, ofKey: key, in: slot, version, store) }
    }

    /// Tells those at this node who watch the key.
    @inline(__always)
    func noteChange(ofKey key: Span<UInt8>, in slot: KeySlot, to version: Version? = nil) {
        guard _slowPath(audience.exists) else { return }
        changeWatch.noteChange(ofKey: key, to: version)
        watchedAbsences.noteChange(ofKey: key, in: slot)
        waits.noteChange(ofKey: key)
    }

    /// Looks up the owners once more after the entry was stored: whoever became an owner meanwhile has perhaps been
    /// sent the slot before the entry was in it.
    func acceptedWrite(ofKey key: Span<UInt8>, version: Version, in slot: KeySlot, carried: StoredForm?)
        -> AcceptedWrite
    {
        let latest = ownership
        if carried == nil, !latest.owns(slot) { slots.noteStray(in: slot) }
        // Only who owns a key knows of copies.
        let news = carried == nil ? tellCopyHolders(ofKey: key, version: version) : []
        return AcceptedWrite(
            slot: slot, version: version, ownership: latest, owners: latest.table.owners(of: slot),
            isHeldLocally: carried == nil, carried: carried, wokenByNews: news)
    }

}

extension EntryUpdate {
    /// What a blind update stores; no value for a deletion, which a time that has passed makes it.
    fileprivate func blindContent(at wall: WallTime) -> (value: [UInt8]?, expiry: WallTime?) {
        guard case .store(let bytes) = value else { return (nil, nil) }
        guard case .at(let time) = expiry else { return (bytes, nil) }
        return time > wall ? (bytes, time) : (nil, nil)
    }
}

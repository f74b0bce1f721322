import GridCollections
package import GridDeterminism
import GridIdentity
import GridPlacement
package import GridReplication
package import GridStore
package import GridVersioning

/// Writes that need no data plane, because no other copy is awaited: on the thread of whoever asks.
extension Replica {
    /// A write that was made here, and is on its way to the other owners.
    package struct LocalWrite: Sendable {
        package let version: Version
        /// The outboxes whose flushers must be woken.
        package let wokenOutboxes: [Outbox]
    }

    /// Makes a change if it depends on nothing, `concern` asks for no other copy, and this node may stamp it.
    ///
    /// That is the primary of the slot, and with the concern `local` any owner.
    ///
    /// - Returns: `nil`, having done nothing, when the data plane has to do it.
    package func writeLocally(
        _ update: EntryUpdate, _ concern: WriteConcern, at wall: WallTime
    ) throws(OperationFailure) -> LocalWrite? {
        guard update.isBlind else { return nil }
        let (key, fingerprint) = (update.key, store.fingerprint(of: update.key.span))
        let expiry: WallTime? = if case .at(let time) = update.expiry { time } else { nil }
        var woken: [Outbox] = []
        // A time that has passed makes it a deletion.
        let version =
            if case .store(let value) = update.value, expiry.map({ $0 > wall }) ?? true {
                try storeLocally(
                    value.span, forKey: key.span, fingerprint, expiry: expiry, concern, at: wall,
                    waking: &woken)
            } else {
                try deleteLocally(key.span, in: fingerprint.slot, concern, at: wall, waking: &woken)
            }
        return version.map { LocalWrite(version: $0, wokenOutboxes: woken) }
    }

    /// Stores a value, whatever there is, if this node may stamp it and needs no other copy.
    ///
    /// Value and key go into the store without being copied before. Outboxes whose flushers must be woken are added to `woken`.
    ///
    /// - Returns: the version of the write, or `nil`, having done nothing, when the data plane has to do it.
    package func storeLocally(
        _ value: Span<UInt8>, forKey key: Span<UInt8>, _ fingerprint: KeyFingerprint, expiry: WallTime?,
        _ concern: WriteConcern,
        at wall: WallTime, waking woken: inout [Outbox]
    ) throws(OperationFailure) -> Version? {
        guard takesWrite(to: key, in: fingerprint.slot, concern, at: wall) else { return nil }
        let version = Version(timestamp: clock.stamp(at: wall), origin: origin)
        do throws(StoreError) {
            _ = try store.store(value, forKey: key, fingerprint, version: version, expiry: expiry, at: wall)
        } catch {
            throw OperationFailure(error)
        }
        return try spread(version, ofKey: key, in: fingerprint.slot, concern, waking: &woken) ? version : nil
    }

    private func deleteLocally(
        _ key: Span<UInt8>, in slot: KeySlot, _ concern: WriteConcern, at wall: WallTime,
        waking woken: inout [Outbox]
    ) throws(OperationFailure) -> Version? {
        guard takesWrite(to: key, in: slot, concern, at: wall) else { return nil }
        let version = Version(timestamp: clock.stamp(at: wall), origin: origin)
        try keep(Span(), .tombstone(version: version), forKey: key, in: slot, at: wall)
        recentWrites.noteRemoval()
        return try spread(version, ofKey: key, in: slot, concern, waking: &woken) ? version : nil
    }

    /// Whether there is no reason to leave a write to the data plane, which says what the reason is.
    @inline(always)
    private func takesWrite(to key: Span<UInt8>, in slot: KeySlot, _ concern: WriteConcern, at wall: WallTime)
        -> Bool
    {
        mayStamp(in: slot, concern) && acceptsRequests && Self.isValid(keyByteCount: key.count)
            && !backPressure.isPossible(at: wall)
    }

    @inline(always)
    private func mayStamp(in slot: KeySlot, _ concern: WriteConcern) -> Bool {
        switch concern {
        case .one: PlantedDefect.unorderedWrite.isPlanted ? owns(slot) : primacy.confirmed.contains(slot)
        case .local: owns(slot)
        case .quorum, .all: false
        }
    }

    /// Lets everybody know of a write that has been stored; returns `false` when the data plane has to repeat it.
    @inline(__always)
    private func spread(
        _ version: Version, ofKey key: Span<UInt8>, in slot: KeySlot, _ concern: WriteConcern,
        waking woken: inout [Outbox]
    ) throws(OperationFailure) -> Bool {
        counters.count(.accepted)
        // Asked after the entry was stored: whoever joins later finds it there.
        guard isAlone else { return try sendToOthers(version, ofKey: key, in: slot, concern, waking: &woken) }
        hotCache.hearNews(ofKey: key, version)
        noteChange(ofKey: key, in: slot)
        return true
    }

    @inline(never)
    private func sendToOthers(
        _ version: Version, ofKey key: Span<UInt8>, in slot: KeySlot, _ concern: WriteConcern,
        waking woken: inout [Outbox]
    ) throws(OperationFailure) -> Bool {
        let write = acceptedWrite(ofKey: key, version: version, in: slot, carried: nil)
        if concern == .local { recentWrites.noteUnordered(at: version.timestamp.wall) }
        // The slot may have gone to somebody else just now, who then has to be told.
        if !write.ownership.owns(slot) { recentWrites.note(slot, at: version.timestamp.wall) }
        let hasOthers = write.owners.contains { $0 != write.ownership.localIndex }
        woken +=
            hasOthers ? try replicate(write, key: [UInt8](copying: key), to: write.owners) : write.wokenByNews
        // A new primary may have polled this node a moment before the entry was stored.
        return concern == .local || mayStamp(in: slot, concern)
    }
}

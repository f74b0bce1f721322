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

    /// Makes a change if it depends on nothing, this node owns the key, and `concern` asks for no other copy.
    ///
    /// - Returns: `nil`, having done nothing, when the data plane has to do it.
    package func writeLocally(
        _ update: EntryUpdate, _ concern: WriteConcern, at wall: WallTime
    ) throws(OperationFailure) -> LocalWrite? {
        guard update.isBlind, !concern.demandsOwners else { return nil }
        let (key, fingerprint) = (update.key, store.fingerprint(of: update.key.span))
        let expiry: WallTime? = if case .at(let time) = update.expiry { time } else { nil }
        var woken: [Outbox] = []
        // A time that has passed makes it a deletion.
        let version =
            if case .store(let value) = update.value, expiry.map({ $0 > wall }) ?? true {
                try storeLocally(
                    value.span, forKey: key.span, fingerprint, expiry: expiry, at: wall, waking: &woken)
            } else {
                try deleteLocally(key.span, in: fingerprint.slot, at: wall, waking: &woken)
            }
        return version.map { LocalWrite(version: $0, wokenOutboxes: woken) }
    }

    /// Stores a value, whatever there is, if this node owns the key.
    ///
    /// Value and key go into the store without being copied before. Outboxes whose flushers must be woken are added to `woken`.
    ///
    /// - Returns: the version of the write, or `nil`, having done nothing, when the data plane has to do it.
    package func storeLocally(
        _ value: Span<UInt8>, forKey key: Span<UInt8>, _ fingerprint: KeyFingerprint, expiry: WallTime?,
        at wall: WallTime, waking woken: inout [Outbox]
    ) throws(OperationFailure) -> Version? {
        guard takesWrite(to: key, in: fingerprint.slot, at: wall) else { return nil }
        let version = Version(timestamp: clock.stamp(at: wall), origin: origin)
        do throws(StoreError) {
            _ = try store.store(value, forKey: key, fingerprint, version: version, expiry: expiry, at: wall)
        } catch {
            throw OperationFailure(error)
        }
        try spread(version, ofKey: key, in: fingerprint.slot, waking: &woken)
        return version
    }

    private func deleteLocally(
        _ key: Span<UInt8>, in slot: KeySlot, at wall: WallTime, waking woken: inout [Outbox]
    ) throws(OperationFailure) -> Version? {
        guard takesWrite(to: key, in: slot, at: wall) else { return nil }
        let version = Version(timestamp: clock.stamp(at: wall), origin: origin)
        try keep(Span(), .tombstone(version: version), forKey: key, in: slot, at: wall)
        try spread(version, ofKey: key, in: slot, waking: &woken)
        return version
    }

    /// Whether there is no reason to leave a write to the data plane, which says what the reason is.
    @inline(always)
    private func takesWrite(to key: Span<UInt8>, in slot: KeySlot, at wall: WallTime) -> Bool {
        owns(slot) && acceptsRequests && Self.isValid(keyByteCount: key.count)
            && !backPressure.isPossible(at: wall)
    }

    /// Lets everybody know of a write that has been stored.
    @inline(__always)
    private func spread(
        _ version: Version, ofKey key: Span<UInt8>, in slot: KeySlot, waking woken: inout [Outbox]
    ) throws(OperationFailure) {
        counters.count(.accepted)
        // Asked after the entry was stored: whoever joins later finds it there.
        if isAlone {
            noteChange(ofKey: key, to: version)
        } else {
            woken += try sendToOthers(version, ofKey: key, in: slot)
        }
    }

    @inline(never)
    private func sendToOthers(
        _ version: Version, ofKey key: Span<UInt8>, in slot: KeySlot
    ) throws(OperationFailure) -> [Outbox] {
        let write = acceptedWrite(ofKey: key, version: version, in: slot, carried: nil)
        // The slot may have gone to somebody else just now, who then has to be told.
        guard write.owners.contains(where: { $0 != write.ownership.localIndex }) else {
            return write.wokenByNews
        }
        return try replicate(write, key: [UInt8](copying: key), to: write.owners)
    }
}

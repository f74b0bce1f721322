import GridCollections
package import GridDeterminism
package import GridIdentity
package import GridPlacement
package import GridReplication
import GridStore
package import GridVersioning

/// Writes that begin at this node.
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
    }

    /// Stamps a change that does not depend on the current entry, and stores it if this node owns the key.
    package func accept(_ update: EntryUpdate, at wall: WallTime) throws(OperationFailure) -> AcceptedWrite {
        precondition(update.isBlind, "a conditional update is decided, not accepted")
        try checkIsServing()
        try check(key: update.key)
        let slot = KeySlot(of: update.key.span)
        let ownership = ownership
        guard ownership.localIndex != nil, ownership.table.ownerCount > 0 else { throw .notReady }
        let isHeldLocally = ownership.owns(slot)
        let version = Version(timestamp: clock.stamp(at: wall), origin: origin)
        let form = blindForm(of: update, version: version, at: wall)
        try check(valueByteCount: form.bytes.count, forKey: update.key)
        if isHeldLocally {
            try keep(form.bytes.span, form.metadata, forKey: update.key.span, in: slot, at: wall)
        }
        counters.count(.accepted)
        return acceptedWrite(
            ofKey: update.key.span, version: version, in: slot, carried: isHeldLocally ? nil : form)
    }

    /// Looks up the owners once more after the entry was stored: whoever became an owner meanwhile has perhaps been
    /// sent the slot before the entry was in it.
    func acceptedWrite(
        ofKey key: Span<UInt8>, version: Version, in slot: KeySlot, carried: StoredForm?,
        isVisible: Bool = true
    ) -> AcceptedWrite {
        let latest = ownership
        hotCache.hearNews(ofKey: key, version)
        if isVisible { noteChange(ofKey: key, in: slot) }
        if carried == nil, !latest.owns(slot) { noteStray(in: slot) }
        // Only who owns a key knows of copies.
        let news = carried == nil ? tellCopyHolders(ofKey: key, version: version) : []
        return AcceptedWrite(
            slot: slot, version: version, ownership: latest, owners: latest.table.owners(of: slot),
            isHeldLocally: carried == nil, carried: carried, wokenByNews: news)
    }

    /// Tells those at this node who watch the key.
    @inline(__always)
    func noteChange(ofKey key: Span<UInt8>, in slot: KeySlot) {
        changeWatch.noteChange(ofKey: key)
        watchedAbsences.noteChange(ofKey: key, in: slot)
    }

    /// Requires that a key can have so long a value.
    package func check(valueByteCount: Int, forKey key: [UInt8]) throws(OperationFailure) {
        let maximum = store.maximumValueByteCount(forKey: key.span)
        guard valueByteCount <= maximum else {
            throw .valueTooLarge(byteCount: valueByteCount, maximum: maximum)
        }
    }

    func keep(
        _ value: Span<UInt8>, _ metadata: EntryMetadata, forKey key: Span<UInt8>, in slot: KeySlot,
        at wall: WallTime
    ) throws(OperationFailure) {
        do throws(StoreError) {
            if metadata.isTombstone {
                _ = try store.delete(key, in: slot, version: metadata.version, at: wall)
            } else {
                _ = try store.store(
                    value, forKey: key, in: slot, version: metadata.version, expiry: metadata.expiry, at: wall
                )
            }
        } catch {
            throw OperationFailure(error)
        }
    }

    /// The entry that a blind update makes: a time that has passed makes it a deletion.
    func blindForm(of update: EntryUpdate, version: Version, at wall: WallTime) -> StoredForm {
        guard case .store(let value) = update.value else {
            return StoredForm(metadata: .tombstone(version: version), bytes: [])
        }
        guard case .at(let expiry) = update.expiry else {
            return StoredForm(metadata: EntryMetadata(version: version), bytes: value)
        }
        guard expiry > wall else { return StoredForm(metadata: .tombstone(version: version), bytes: []) }
        return StoredForm(metadata: EntryMetadata(version: version, expiry: expiry), bytes: value)
    }
}

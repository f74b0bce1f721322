import GridCollections
package import GridDeterminism
package import GridIdentity
package import GridPlacement
package import GridReplication
import GridStore
package import GridVersioning

/// The steps after the ``Executor`` for a write that was stamped here: queuing it in outboxes, and notifying observers.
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
        /// The outboxes that have received invalidations of near copies, and whose flushers must be woken.
        let wokenByInvalidation: [Outbox]
        var delta: PriorVersion?
    }

    /// Stamps a blind write of concern `local`, and stores it if this node owns the key; otherwise the outboxes will carry it.
    package func accept(_ update: EntryUpdate, at wall: WallTime) throws(OperationFailure) -> AcceptedWrite {
        precondition(update.isBlind, "a conditional update is decided, not accepted")
        try checkIsServing()
        try check(key: update.key)
        let slot = KeySlot(of: update.key.span)
        let ownership = ownership
        guard ownership.localIndex != nil, ownership.table.ownerCount > 0 else { throw .notReady }
        let (key, operand, executor) = (update.key, update.operand, Executor(self))
        try check(valueByteCount: operand.count, forKey: key)
        var decision = executor.decision(update.rule, at: wall)
        var carried: StoredForm?
        if ownership.owns(slot) {
            _ = try executor.apply(
                &decision, operand: operand.span, forKey: key.span, fingerprint(of: key.span), .unordered)
        } else {
            let change = decision.decide(held: nil, value: nil, operand: operand.span) {
                nextVersion(at: wall)
            }
            if case .store(let version, let expiry) = change {
                carried = StoredForm(
                    metadata: EntryMetadata(version: version, expiry: expiry), bytes: operand)
            } else if case .delete(let version) = change {
                carried = StoredForm(metadata: .tombstone(version: version), bytes: [])
            }
        }
        guard let version = decision.written else { preconditionFailure("a blind write was not made") }
        if carried != nil {
            nearCache.removeCopy(ofKey: key.span)
            commit(version, ofKey: key.span, in: slot, as: decision.effect)
        }
        return acceptedWrite(ofKey: key.span, version: version, in: slot, carried: carried)
    }

    /// Throws if a value of this length is too large for the key.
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

    /// Called before a change looks at the entry; returns `false` when it has to wait for a refill.
    @inline(__always)
    func noteAttempt(onKey key: Span<UInt8>) -> Bool {
        _fastPath(!changedKeys.isRecording) || changedKeys.note(key)
    }

    /// Tells watching transactions that the key exists; called under the shard's lock, so the next one cannot miss that.
    @inline(__always)
    func endAbsence(ofKey key: Span<UInt8>, in slot: KeySlot) {
        if _slowPath(audience.exists) { watchedAbsences.noteChange(ofKey: key, in: slot) }
    }

    /// Makes a write that was stamped here known to everything at this node that follows the key.
    ///
    /// The write must be in the outboxes already, or among the ``directWrites``. Otherwise a ``VisibilityBarrier`` could pass
    /// between this and the outboxes, and a watcher would read the old value.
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
        if effect.isVisible {
            noteChange(ofKey: key, in: slot, to: version)
        } else {
            waits.noteChange(ofKey: key)
        }
        if let kind = effect.kind { changeLog.note(kind, ofKey: key, in: slot, version, store) }
    }

    /// Notifies this node's observers of the key.
    @inline(__always)
    func noteChange(ofKey key: Span<UInt8>, in slot: KeySlot, to version: Version? = nil) {
        guard _slowPath(audience.exists) else { return }
        changeWatch.noteChange(ofKey: key, to: version)
        watchedAbsences.noteChange(ofKey: key, in: slot)
        waits.noteChange(ofKey: key)
    }

    /// Describes a stored write, and reads the owners again: a handoff to a new owner may have passed before the entry was
    /// stored.
    @inline(__always)
    func acceptedWrite(ofKey key: Span<UInt8>, version: Version, in slot: KeySlot, carried: StoredForm?)
        -> AcceptedWrite
    {
        let latest = ownership
        if carried == nil, !latest.owns(slot) { slots.noteStray(in: slot) }
        // Only an owner of the key tracks its near copies.
        if carried == nil { copyHolders.noteChange(ofKey: key, to: version) }
        var wokenOutboxes: [Outbox] = []
        sendInvalidations(waking: &wokenOutboxes)
        return AcceptedWrite(
            slot: slot, version: version, ownership: latest, owners: latest.table.owners(of: slot),
            isHeldLocally: carried == nil, carried: carried, wokenByInvalidation: wokenOutboxes)
    }
}

import GridCollections
import GridDeterminism
import GridIdentity
import GridPlacement
import GridReplication
import GridStore
import GridVersioning
private import Synchronization

/// Sending the writes that this node has accepted to other members.
extension Replica {
    /// Records that a member which does not own the key is reading it, and will keep a near copy.
    func willBeCopied(_ key: Span<UInt8>, by holder: Outbox) {
        copyHolders.add(holder, ofKey: key, in: store)
    }

    /// Puts the pending invalidations of near copies into the outboxes; the caller must not hold a shard's lock.
    @inline(__always)
    func sendInvalidations(waking woken: inout [Outbox]) {
        if _slowPath(copyHolders.hasInvalidations) { sendAllInvalidations(waking: &woken) }
    }

    /// Puts the pending invalidations into the outboxes, and waits for those that another thread is putting there.
    func sendAllInvalidations(waking woken: inout [Outbox]) {
        woken += copyHolders.send(to: ownership.outboxes) { nextVersion(at: clock.latest.wall) }
    }

    /// Puts a write that was stored here into the outboxes of all other owners.
    @inline(never)
    func replicate(
        _ version: Version, _ delta: PriorVersion?, ofKey key: Span<UInt8>, in slot: KeySlot,
        waking woken: inout [Outbox]
    ) throws(OperationFailure) {
        var write = acceptedWrite(ofKey: key, version: version, in: slot, carried: nil)
        write.delta = delta
        try replicate(write, key: key, to: write.owners, waking: &woken)
    }

    /// Puts an accepted write into the outboxes of the owners that are named, and of those who became owners after it
    /// was accepted.
    ///
    /// When this node does not own the key, an outbox may be full; what it does not take is counted.
    ///
    /// - Throws: ``OperationFailure/overloaded(pending:maximum:)`` when no outbox took the entry. Nothing has happened
    ///   then.
    @inline(__always)
    func replicate(
        _ write: AcceptedWrite, key: Span<UInt8>, to owners: some Collection<UInt16>,
        waking woken: inout [Outbox]
    ) throws(OperationFailure) {
        if !write.wokenByInvalidation.isEmpty { woken += write.wokenByInvalidation }
        var (isTaken, full, latest) = (false, Outbox?.none, write.ownership)
        func send(to owner: UInt16) {
            let outbox = latest.outboxes[Int(owner)]
            let admission = enqueue(write, key: key, into: outbox)
            if case .wakesFlusher = admission, let outbox { woken.append(outbox) }
            if case .full = admission { full = outbox } else { isTaken = true }
        }
        // Once the entry is in the outboxes of the current ownership, the next change of ownership reroutes it.
        func isOutdated() -> Bool {
            latest.isReplaced.load(ordering: .acquiring) && exchange(&latest, with: ownership) !== latest
        }
        var needsRerouting = isOutdated()
        if !needsRerouting {
            for owner in owners { send(to: owner) }
            needsRerouting = isOutdated()
        }
        while needsRerouting {
            let change = OwnershipChange(from: write.ownership, to: latest)
            for owner in change.recipients(owners, in: write.slot) { send(to: owner) }
            needsRerouting = isOutdated()
        }
        // Counted after it is in the outboxes, so that a drain which sees the count also sees the write.
        if _slowPath(!latest.isPrimary(of: write.slot)) {
            indirectWriteCount.wrappingAdd(1, ordering: .releasing)
        }
        guard let full else { return }
        guard isTaken else {
            throw .overloaded(
                pending: full.statistics.carriedByteCount, maximum: full.limits.carriedByteCount)
        }
        woken += latest.tellOfGap(in: write.slot)
    }

    /// Queues a write for one owner; `outbox` is `nil` when that owner is this node.
    @inline(__always)
    private func enqueue(_ write: AcceptedWrite, key: Span<UInt8>, into outbox: Outbox?) -> Outbox.Admission {
        guard let form = write.carried else {
            return outbox?.enqueue(key, in: write.slot, version: write.version, delta: write.delta) ?? .queued
        }
        let key = [UInt8](copying: key)
        if outbox == nil { keepCarried(form, forKey: key) }
        let admission = outbox?.enqueue(key, in: write.slot, carrying: form) ?? .queued
        if admission == .full { refuse(write.version) }
        return admission
    }

    /// Records that an owner will not get this write from here, because its outbox is full.
    func refuse(_ version: Version) {
        counters.count(.copyAbandoned)
        refusedCopies.note(version)
    }

    /// Stores an entry that was only carried, because this node has become an owner.
    func keepCarried(_ form: StoredForm, forKey key: [UInt8]) {
        do throws(StoreError) {
            _ = try store.merge(
                form.bytes.span, forKey: key.span, in: KeySlot(of: key.span), metadata: form.metadata,
                at: form.metadata.version.timestamp.wall)
            copyHolders.noteChange(ofKey: key.span, to: form.metadata.version)
        } catch {
            if error == .outOfMemory { refusedReplicas.noteRefusal(in: KeySlot(of: key.span), of: self) }
            counters.count(.entryRefused)
        }
    }
}

import GridCollections
import GridDeterminism
import GridIdentity
import GridPlacement
package import GridReplication
import GridStore
import GridVersioning

/// How others learn what was accepted here.
extension Replica {
    /// A member that is no owner reads a key of this node, and will keep a copy.
    func willBeCopied(_ key: Span<UInt8>, by holder: Outbox, at wall: WallTime) {
        copyHolders.add(holder, of: HotCache.hash(of: key), at: wall)
    }

    /// A key has come to a version: tells whoever keeps a copy of it.
    ///
    /// - Returns: the outboxes whose flusher must be woken, or they never send anything again.
    func tellCopyHolders(ofKey key: Span<UInt8>, version: Version) -> [Outbox] {
        let (hash, holders) = copyHolders.take(of: key)
        guard !holders.isEmpty else { return [] }
        let news = ChangeNews(keyHash: hash, version: version)
        return holders.filter { $0.enqueue(news) == .wakesFlusher }
    }

    /// Puts a write that was stored here into the outboxes of all other owners.
    @inline(never)
    func replicate(
        _ version: Version, _ delta: ValueDelta?, ofKey key: Span<UInt8>, in slot: KeySlot,
        waking woken: inout [Outbox]
    ) throws(OperationFailure) {
        var write = acceptedWrite(ofKey: key, version: version, in: slot, carried: nil)
        write.delta = delta
        let hasOthers = write.owners.count != 1 || write.owners[0] != write.ownership.localIndex
        let outboxes =
            hasOthers ? try replicate(write, key: [UInt8](copying: key), to: write.owners) : write.wokenByNews
        if !outboxes.isEmpty { woken += outboxes }
    }

    /// Puts an accepted write into the outboxes of the owners that are named, and of those who became owners after it
    /// was accepted.
    ///
    /// When this node does not own the key, an outbox may be full; what it does not take is counted.
    ///
    /// - Returns: the outboxes whose flusher must be woken.
    /// - Throws: ``OperationFailure/overloaded(pending:maximum:)`` when no outbox took the entry. Nothing has happened
    ///   then.
    package func replicate(
        _ write: AcceptedWrite, key: [UInt8], to owners: some Collection<UInt16>
    ) throws(OperationFailure) -> [Outbox] {
        var woken = write.wokenByNews
        var takenCount = 0
        var full: Outbox?
        func send(to owner: UInt16, in ownership: Ownership) {
            let outbox = ownership.outboxes[Int(owner)]
            if outbox == nil, let form = write.carried { keepCarried(form, forKey: key) }
            let admission = outbox.map { enqueue(write, key: key, into: $0) }
            if admission == .wakesFlusher, let outbox { woken.append(outbox) }
            guard admission == .full else { return takenCount += 1 }
            refuse(write.version)
            full = outbox
        }
        var latest: Ownership
        repeat {
            latest = ownership
            if latest === write.ownership {
                for owner in owners { send(to: owner, in: latest) }
            } else {
                let change = OwnershipChange(from: write.ownership, to: latest)
                for owner in change.recipients(owners, in: write.slot) { send(to: owner, in: latest) }
            }
            // Once the entry is in the outboxes of an ownership, whoever publishes the next one takes care of it.
        } while latest !== ownership
        if takenCount == 0, let full {
            throw .overloaded(
                pending: full.statistics.carriedByteCount, maximum: full.limits.carriedByteCount)
        }
        return full == nil ? woken : woken + latest.tellOfGap(in: write.slot)
    }

    private func enqueue(_ write: AcceptedWrite, key: [UInt8], into outbox: Outbox) -> Outbox.Admission {
        guard let form = write.carried else {
            return outbox.enqueue(key, in: write.slot, version: write.version, delta: write.delta)
        }
        return outbox.enqueue(key, in: write.slot, carrying: form)
    }

    /// An outbox is full: its owner will not get this write from here.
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
        } catch {
            if error == .outOfMemory { shortage.noteRefusal(in: KeySlot(of: key.span), of: self) }
            counters.count(.entryRefused)
        }
    }
}

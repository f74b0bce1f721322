import GridCollections
import GridDeterminism
import GridIdentity
import GridReplication
import GridStore
import GridVersioning

/// Merges the entries of other members into this node's store, and tells what has become of each.
struct EntryMerger {
    /// How long a collection that had no room is not fetched again.
    private static let refusalLifetime = Duration.seconds(10)

    let replica: Replica

    /// Merges one entry; a value that may be older than one evicted with a stamp after `excluded` is dropped, as the
    /// receipt says.
    func merge(
        key: Span<UInt8>, in slot: KeySlot, metadata: EntryMetadata, stored: Span<UInt8>,
        despiteEvictionsUpTo excluded: HybridTimestamp = .zero, at wall: WallTime
    ) -> ReplicationReceipt {
        guard key.count > 0 else { return .refusedEntries }
        if _slowPath(replica.changedKeys.isRecording) {
            replica.changedKeys.note(key, stamped: metadata.version.timestamp)
        }
        return admit(key, in: slot, metadata, stored, despiteEvictionsUpTo: excluded, at: wall)
    }

    /// Merges an entry without noting its key as changed, as a snapshot restore needs.
    @inline(__always)
    func admit(
        _ key: Span<UInt8>, in slot: KeySlot, _ metadata: EntryMetadata, _ stored: Span<UInt8>,
        despiteEvictionsUpTo excluded: HybridTimestamp, at wall: WallTime
    ) -> ReplicationReceipt {
        guard replica.observe(metadata.version.timestamp, at: wall) else { return .clockTooFarAhead }
        replica.losses.note(metadata)
        if _slowPath(metadata.isCollection) { replica.collections.noteUse() }
        do throws(StoreError) {
            let outcome =
                _slowPath(replica.store.evictionScope != .allKeys)
                ? try replica.refusedReplicas.merge(
                    key, in: slot, metadata, stored, despiteEvictionsUpTo: excluded, into: replica, at: wall)
                : try replica.store.merge(
                    stored, forKey: key, in: slot, metadata: metadata, despiteEvictionsUpTo: excluded,
                    at: wall)
            switch outcome {
            case .lacksBase: return receipt(forLacking: metadata.version, ofKey: key, in: slot, at: wall)
            case .alreadyHeld, .superseded:
                replica.counters.count(.superseded)
                if replica.store.hasEvicted(near: slot), excluded != .maximum, metadata.isLive(at: wall),
                    replica.store.hasDropped(metadata.version, ofKey: key, in: slot)
                {
                    return .evicted
                }
            case .applied, .joined: announce(outcome, of: metadata.version, forKey: key, in: slot, at: wall)
            }
            return .merged
        } catch {
            noteRefusal(error, in: slot)
            return .refusedEntries
        }
    }

    /// Merges a collection that has been fetched in parts; its sender learns the outcome when it repeats the reference.
    func merge(_ assembly: CollectionAssembly, of order: TransferRegistry.Order, at wall: WallTime) {
        let (key, version) = (order.key, assembly.metadata.version)
        let slot = KeySlot(of: key.span)
        if replica.changedKeys.isRecording { replica.changedKeys.note(key.span, stamped: version.timestamp) }
        let excluded = replica.refusedReplicas.exclusion(
            for: assembly.metadata, in: slot, atLeast: order.excluded, at: replica)
        do throws(StoreError) {
            let outcome = try CollectionEntries(of: replica.store).merge(
                assembly, forKey: key.span, despiteEvictionsUpTo: excluded, at: wall)
            replica.transfers.note(.merged, of: version, forKey: key)
            guard outcome == .applied || outcome == .joined else { return }
            if !replica.owns(slot) { replica.slots.noteStray(in: slot) }
            announce(outcome, of: version, forKey: key.span, in: slot, at: wall)
        } catch {
            refuse(version, ofKey: key, because: error, at: wall)
        }
    }

    /// Gives up a collection that has no room here.
    func refuse(_ version: Version, ofKey key: [UInt8], because error: StoreError, at wall: WallTime) {
        CollectionEntries(of: replica.store).refuse(version, ofKey: key.span)
        replica.transfers.note(.refused(at: wall), of: version, forKey: key)
        noteRefusal(error, in: KeySlot(of: key.span))
    }

    /// The receipt for a version that the store cannot take as it was sent, and that may have been fetched in parts since.
    @inline(never)
    private func receipt(
        forLacking version: Version, ofKey key: Span<UInt8>, in slot: KeySlot, at wall: WallTime
    )
        -> ReplicationReceipt
    {
        switch replica.transfers.outcome(of: version, forKey: [UInt8](copying: key)) {
        case .merged:
            let held = replica.store.metadata(forKey: key, in: slot)
            return held.map { $0.version > version } == true ? .merged : .lacksBase
        case .refused(let time): return wall < time + Self.refusalLifetime ? .refusedEntries : .lacksBase
        case nil: return .lacksBase
        }
    }

    @inline(__always)
    private func announce(
        _ outcome: MergeOutcome, of version: Version, forKey key: Span<UInt8>, in slot: KeySlot,
        at wall: WallTime
    ) {
        if case .joined = outcome { CollectionCopies(replica).spreadJoin(ofKey: key, in: slot, at: wall) }
        replica.counters.count(.applied)
        replica.copyHolders.noteChange(ofKey: key, to: version)
        replica.noteChange(ofKey: key, in: slot, to: version)
    }

    private func noteRefusal(_ error: StoreError, in slot: KeySlot) {
        if error == .outOfMemory { replica.refusedReplicas.noteRefusal(in: slot, of: replica) }
        replica.counters.count(.entryRefused)
    }
}

extension ShardedStore {
    /// Whether the key is absent, and that version of it is not taken because of the slot's eviction stamp.
    @inline(never)
    func hasDropped(_ version: Version, ofKey key: Span<UInt8>, in slot: KeySlot) -> Bool {
        version.timestamp.packed <= evictedStamp(in: slot) && metadata(forKey: key, in: slot) == nil
            && !isFlushed(version, ofKey: key)
    }
}

import GridDeterminism
import GridIdentity
import GridReplication
import GridStore
import GridVersioning

/// Merges the entries of other members into this node's store, and tells what has become of each.
struct EntryMerger {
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
            case .lacksBase: return .lacksBase
            case .alreadyHeld, .superseded:
                replica.counters.count(.superseded)
                if replica.store.hasEvicted(near: slot), excluded != .maximum, metadata.isLive(at: wall),
                    replica.store.hasDropped(metadata.version, ofKey: key, in: slot)
                {
                    return .evicted
                }
            case .applied, .joined:
                if case .joined = outcome {
                    CollectionCopies(replica).spreadJoin(ofKey: key, in: slot, at: wall)
                }
                replica.counters.count(.applied)
                replica.copyHolders.noteChange(ofKey: key, to: metadata.version)
                replica.noteChange(ofKey: key, in: slot, to: metadata.version)
            }
            return .merged
        } catch {
            if error == .outOfMemory { replica.refusedReplicas.noteRefusal(in: slot, of: replica) }
            replica.counters.count(.entryRefused)
            return .refusedEntries
        }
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

package import GridDeterminism
package import GridIdentity
package import GridReplication
package import GridStore
package import GridVersioning

/// What others accepted comes in here.
extension Replica {
    /// Learns of a peer's clock; returns `false` when that clock is too far ahead, and counts it.
    package func observe(_ timestamp: HybridTimestamp, at wall: WallTime) -> Bool {
        do throws(ClockError) {
            try clock.observe(timestamp, at: wall)
            return true
        } catch {
            counters.count(.clockRefused)
            return false
        }
    }

    /// Forgets every entry and gives the memory back at once, as a node may that is the whole cluster.
    package func removeAll(at wall: WallTime) {
        // Stamped first, or the fence would flush a second time what is written to a shard that is empty already.
        let fences = FlushFences(flushing: nil, upTo: clock.stamp(at: wall))
        store.removeAll()
        // Members that are only cut off learn of it later.
        _ = raise(fences, at: wall)
    }

    /// Joins the fences of a flush with those that are known; returns `false` when they are too far ahead of the clock.
    func raise(_ fences: FlushFences, at wall: WallTime) -> Bool {
        guard observe(fences.latest, at: wall) else { return false }
        guard store.raise(fences) else { return true }
        hotCache.removeAll()
        changeWatch.note(.everything)
        changeLog.noteGap()
        waits.wakeAll(because: .change)
        return true
    }

    /// Merges an entry that a peer sent, as it is stored there.
    ///
    /// Unless it `refillsEvicted`, an entry that may be older than an evicted one is dropped as if it had been evicted, too.
    package func merge(
        key: Span<UInt8>, in slot: KeySlot? = nil, metadata: EntryMetadata, stored: Span<UInt8>,
        refillsEvicted: Bool = false, at wall: WallTime
    ) -> ReplicationReceipt {
        let receipt = receive(
            key: key, in: slot ?? KeySlot(of: key), metadata: metadata, stored: stored,
            refillsEvicted: refillsEvicted, at: wall)
        return receipt == .evicted ? .merged : receipt
    }

    /// The same for an entry of a batch, whose sender has to know if it was dropped.
    func receive(
        key: Span<UInt8>, in slot: KeySlot, metadata: EntryMetadata, stored: Span<UInt8>,
        refillsEvicted: Bool = false, at wall: WallTime
    ) -> ReplicationReceipt {
        guard key.count > 0 else { return .refusedEntries }
        if _slowPath(changedKeys.isRecording) {
            changedKeys.note(key, stamped: metadata.version.timestamp)
        }
        return admit(key, in: slot, metadata, stored, refillsEvicted: refillsEvicted, at: wall)
    }

    /// Merges an entry of a snapshot while users are served, unless the key has changed here; returns whether it is held.
    package func refill(
        key: Span<UInt8>, in slot: KeySlot, metadata: EntryMetadata, stored: Span<UInt8>, at wall: WallTime
    ) -> Bool {
        var isHeld = false
        changedKeys.ifUnchanged(key) {
            isHeld = admit(key, in: slot, metadata, stored, refillsEvicted: true, at: wall) == .merged
        }
        return isHeld
    }

    @inline(__always)
    private func admit(
        _ key: Span<UInt8>, in slot: KeySlot, _ metadata: EntryMetadata, _ stored: Span<UInt8>,
        refillsEvicted: Bool, at wall: WallTime
    ) -> ReplicationReceipt {
        guard observe(metadata.version.timestamp, at: wall) else { return .clockTooFarAhead }
        losses.note(metadata)
        if _slowPath(metadata.isCollection) { collections.noteUse() }
        do throws(StoreError) {
            let outcome =
                _slowPath(store.evictionScope != .allKeys)
                ? try shortage.merge(
                    key, in: slot, metadata, stored, refillsEvicted: refillsEvicted, into: self, at: wall)
                : try store.merge(
                    stored, forKey: key, in: slot, metadata: metadata, refillsEvicted: refillsEvicted,
                    at: wall)
            switch outcome {
            case .lacksBase: return .lacksBase
            case .alreadyHeld, .superseded:
                counters.count(.superseded)
                if store.hasEvicted(near: slot), !refillsEvicted, metadata.isLive(at: wall),
                    store.hasDropped(metadata.version, ofKey: key, in: slot)
                {
                    return .evicted
                }
            case .applied, .joined:
                if case .joined = outcome {
                    CollectionCopies(self).spreadJoin(ofKey: key, in: slot, at: wall)
                }
                counters.count(.applied)
                copyHolders.noteChange(ofKey: key, to: metadata.version)
                noteChange(ofKey: key, in: slot, to: metadata.version)
            }
            return .merged
        } catch {
            if error == .outOfMemory { shortage.noteRefusal(in: slot, of: self) }
            counters.count(.entryRefused)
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

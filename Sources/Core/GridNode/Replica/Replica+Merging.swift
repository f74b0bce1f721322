package import GridDeterminism
package import GridIdentity
package import GridReplication
package import GridStore
package import GridVersioning

/// Merging the writes and fences that other members have accepted.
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

    /// Removes every entry and frees the memory at once; only for a node that is the whole cluster.
    package func removeAll(at wall: WallTime) {
        // Take the timestamp first, or the fence would also flush new writes to a shard that has already been emptied.
        let fences = FlushFences(flushing: nil, upTo: clock.stamp(at: wall))
        store.removeAll()
        // The fence reaches members that are merely cut off when they return.
        _ = raise(fences, at: wall)
    }

    /// Merges the fences of a flush into the known ones; returns `false` when they are too far ahead of the clock.
    func raise(_ fences: FlushFences, at wall: WallTime) -> Bool {
        guard observe(fences.latest, at: wall) else { return false }
        guard store.raise(fences) else { return true }
        nearCache.removeAll()
        changeWatch.note(.everything)
        changeLog.noteGap()
        waits.wakeAll(because: .change)
        return true
    }

    /// Merges an entry that a peer sent in its stored form.
    ///
    /// An entry that may be older than one evicted with a stamp after `excluded` is dropped as if it had been evicted, too.
    package func merge(
        key: Span<UInt8>, in slot: KeySlot? = nil, metadata: EntryMetadata, stored: Span<UInt8>,
        despiteEvictionsUpTo excluded: HybridTimestamp = .zero, at wall: WallTime
    ) -> ReplicationReceipt {
        let receipt = EntryMerger(replica: self).merge(
            key: key, in: slot ?? KeySlot(of: key), metadata: metadata, stored: stored,
            despiteEvictionsUpTo: excluded, at: wall)
        return receipt == .evicted ? .merged : receipt
    }

    /// Merges an entry of a snapshot while the node serves, unless the key has changed here; returns whether it is held.
    package func refill(
        key: Span<UInt8>, in slot: KeySlot, metadata: EntryMetadata, stored: Span<UInt8>, at wall: WallTime
    ) -> Bool {
        var isHeld = false
        changedKeys.ifUnchanged(key) {
            isHeld =
                EntryMerger(replica: self).admit(
                    key, in: slot, metadata, stored, despiteEvictionsUpTo: .maximum, at: wall) == .merged
        }
        return isHeld
    }
}

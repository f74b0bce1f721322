package import GridDeterminism
package import GridIdentity
package import GridVersioning

/// What owners need to find out how their copies differ.
///
/// All results are as of a cut-off time. Entries that have ended by then are left out, because each node removes them at a different
/// moment. Choose a cut-off some seconds ahead of all clocks.
extension ShardedStore {
    /// Begins to keep digests, or goes on adding up what is held for about `entryBudget` entries; returns whether that is done.
    package func prepareDigests(entryBudget: Int = 4_096, at now: WallTime) -> Bool {
        var rest = entryBudget
        return shards.allSatisfy { shard in
            shard.withLock { state in
                if !state.table.digests.isKept { state.beginDigests(at: now) }
                rest -= state.table.continueDigests(budget: rest)
                return state.table.digests.isComplete
            }
        }
    }

    /// The digests of all slots: sums over the values that have not expired by `cutoff`.
    ///
    /// Tombstones and expired values do not count, because one node may have dropped those that another still holds. With a cut-off
    /// of zero, every held entry counts.
    ///
    /// - Precondition: ``prepareDigests(entryBudget:at:)`` has returned `true`.
    /// - Complexity: O(slots · periods), independent of the number of entries.
    package func digests(asOf cutoff: WallTime) -> SlotDigests {
        var sums = [UInt64](repeating: 0, count: KeySlot.count)
        var evicting = SlotSet()
        for (index, shard) in shards.enumerated() {
            shard.withLock { state in
                precondition(
                    state.table.digests.isComplete, "digests were asked for before they were prepared")
                state.table.digests.addSums(asOf: cutoff, to: &sums)
                state.table.digests.addEvicting(shardIndex: index, to: &evicting)
            }
        }
        return SlotDigests(sums: sums, evicting: evicting)
    }

    /// The versions that a slot holds, in ascending order; `nil` when there are more than `limit`.
    ///
    /// Tombstones and expired values are included unless they may be dropped by `cutoff`, because an owner with an older value has to
    /// learn of them.
    ///
    /// - Complexity: O(n log n) in the entries of the slot.
    package func keyVersions(of slot: KeySlot, asOf cutoff: WallTime, limit: Int) -> [KeyVersion]? {
        shard(of: slot).keyVersions(of: slot, asOf: cutoff, limit: limit, hiding: shared.fences)
    }

    /// The packed stamp up to which a slot may have lost entries for lack of room; zero if it has lost none.
    package func evictedStamp(in slot: KeySlot) -> UInt64 {
        shard(of: slot).withLock { $0.table.digests.evictedStamp(slotIndex: slot.index) }
    }

    /// Whether a key of the slot may be missing for lack of room; it takes no lock.
    package func hasEvicted(near slot: KeySlot) -> Bool { shard(of: slot).directory.hasEvicted }

    /// Whether any key may be missing for lack of room.
    package var hasEvicted: Bool { shards.contains { $0.directory.hasEvicted } }

    /// Evicts the entry of `key` unless it is newer than `version`.
    package func evict(_ key: Span<UInt8>, in slot: KeySlot? = nil, upTo version: Version) {
        let fingerprint = settings.fingerprint(of: key, in: slot ?? KeySlot(of: key))
        let next = Version(
            timestamp: HybridTimestamp(packed: version.timestamp.packed + 1), origin: OriginTag(rawValue: 0))
        shard(of: fingerprint.slot).withLock { $0.evict(key, fingerprint, olderThan: next) }
    }

    /// Refuses absent keys of a slot up to `stamp` from now on, as if an entry with that stamp had been evicted here.
    package func adoptEvictions(upTo stamp: HybridTimestamp, in slot: KeySlot) {
        let version = Version(timestamp: stamp, origin: OriginTag(rawValue: 0))
        shard(of: slot).withLock { $0.table.noteRefusal(of: version, slotIndex: slot.index) }
    }

    /// Clears a slot's eviction stamp, so that the store accepts the slot's absent keys again.
    package func forgetEvictions(in slot: KeySlot) {
        shard(of: slot).withLock { $0.table.digests.forgetEvictions(slotIndex: slot.index) }
    }
}

extension LockedShard {
    /// Lists the versions of a slot, releasing the lock between the steps of the scan.
    fileprivate func keyVersions(
        of slot: KeySlot, asOf cutoff: WallTime, limit: Int, hiding fences: FenceLedger
    ) -> [KeyVersion]? {
        var versions: [KeyVersion] = []
        var cursor: ScanCursor? = .start
        while let position = cursor {
            guard versions.count <= limit else { return nil }
            cursor = withLock { shard in
                IndexScan(of: slot, in: directory).step(from: position, hiding: fences) { entry, _ in
                    if entry.slotIndex == slot.index, shard.table.isRemembered(entry, at: cutoff) {
                        versions.append(entry.keyVersion)
                    }
                    return true
                }
            }
        }
        guard versions.count <= limit else { return nil }
        versions.sort()
        // An entry may be met twice while others are written.
        return versions.indices.filter { $0 == 0 || versions[$0] != versions[$0 - 1] }.map { versions[$0] }
    }
}

private import GridCollections
import GridDeterminism
import GridIdentity

/// The copy of an entry that a later one of several updates needs, in case an earlier one evicts it.
struct SavedEntry {
    let metadata: EntryMetadata
    let stored: [UInt8]

    /// Copies the live entries on which the updates after `first` depend, by the first of these updates for each key; empty if
    /// none depends on any.
    static func copies(
        for updates: [PlannedUpdate], after first: Int, in store: ShardedStore, at now: WallTime,
        fingerprint: (Int) -> KeyFingerprint
    ) -> [SavedEntry?] {
        guard updates[(first + 1)...].contains(where: { !$0.isBlind }) else { return [] }
        var saved = [SavedEntry?](repeating: nil, count: updates.count)
        var seen = OrderedKeyMap<Bool>()
        seen.updateValue(true, forKey: updates[first].key)
        for index in updates.indices.dropFirst(first + 1) {
            let key = updates[index].key
            guard let entry = store.heldEntry(key.span, fingerprint(index)), entry.isLive(at: now),
                seen.insert(true, forKey: key), !updates[index].isBlind,
                // Copying a large value is costly, so it is saved only if the shard has had to evict.
                entry.byteCount < Entry.largeByteCount
                    || store.hasEvicted(near: updates[index].slot) && !entry.isCollection
            else { continue }
            saved[index] = SavedEntry(
                metadata: entry.metadata, stored: [UInt8](copying: unsafe entry.storedBytes.span))
        }
        return saved
    }
}

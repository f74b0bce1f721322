import GridDeterminism
import GridVersioning

/// What a shard remembers of entries that are gone, for comparisons with other owners.
extension EntryTable {
    /// Raises the eviction stamps of the shard and the slot to an evicted entry's timestamp, unless the entry was due to be dropped anyway.
    mutating func noteEviction(of entry: Entry, at now: WallTime) {
        if !entry.isKept(at: now), shared.horizon.isPastGrace(entry.version, at: now) { return }
        directory.noteEviction(of: entry.timestamp)
        digests.noteEviction(of: entry.timestamp, slotIndex: entry.slotIndex)
    }

    /// Records an entry that was refused for lack of room as evicted, or peers would resend it forever.
    mutating func noteRefusal(of version: Version, slotIndex: UInt16) {
        directory.noteEviction(of: version.timestamp.packed)
        digests.noteEviction(of: version.timestamp.packed, slotIndex: slotIndex)
    }

    /// Whether `key` is not held, and may have been evicted in this version or a later one that is stamped after `excluded`.
    @inline(__always)
    func mayHaveEvicted(
        _ key: Span<UInt8>, _ fingerprint: KeyFingerprint, since version: Version,
        after excluded: HybridTimestamp
    ) -> Bool {
        guard directory.hasEvicted else { return false }
        let stamp = digests.evictedStamp(slotIndex: fingerprint.slotIndex)
        return version.timestamp.packed <= stamp && excluded.packed < stamp
            && directory.find(key, fingerprint) == nil
    }

    /// Whether anti-entropy lists the entry: at `cutoff` it is still unexpired, or is too recent for any node to drop its tombstone.
    func isRemembered(_ entry: Entry, at cutoff: WallTime) -> Bool {
        entry.isKept(at: cutoff) || !shared.horizon.isPastGrace(entry.version, at: cutoff)
            || PlantedDefect.digestOfExpired.isPlanted
    }
}

extension Entry {
    @inline(__always)
    var keyVersion: KeyVersion {
        // Safe because the entry stays in place while its key is hashed, and `KeyVersion` does not keep the span.
        KeyVersion(version, ofKey: unsafe keyBytes.span)
    }
}

import GridDeterminism
import GridVersioning

/// What a shard remembers of entries that are gone, for comparisons with other owners.
extension EntryTable {
    /// Remembers that an entry went before its time.
    mutating func noteEviction(of entry: Entry, at now: WallTime) {
        if !entry.isKept(at: now), shared.horizon.isPastGrace(entry.version, at: now) { return }
        directory.noteEviction(of: entry.timestamp)
        digests.noteEviction(of: entry.timestamp, slotIndex: entry.slotIndex)
    }

    /// Remembers that there was no room for an entry: it counts as evicted, or peers would send it for ever.
    mutating func noteRefusal(of version: Version, slotIndex: UInt16) {
        directory.noteEviction(of: version.timestamp.packed)
        digests.noteEviction(of: version.timestamp.packed, slotIndex: slotIndex)
    }

    /// Whether `key` is not held, and may have been evicted in this version or a later one.
    @inline(__always)
    func mayHaveEvicted(_ key: Span<UInt8>, _ fingerprint: KeyFingerprint, since version: Version) -> Bool {
        directory.hasEvicted
            && version.timestamp.packed <= digests.evictedStamp(slotIndex: fingerprint.slotIndex)
            && directory.find(key, fingerprint) == nil
    }

    /// Whether the entry is to be named in a comparison as of `cutoff`: no node may have forgotten it before.
    func isRemembered(_ entry: Entry, at cutoff: WallTime) -> Bool {
        entry.isKept(at: cutoff) || !shared.horizon.isPastGrace(entry.version, at: cutoff)
            || PlantedDefect.digestOfExpired.isPlanted
    }
}

extension Entry {
    @inline(__always)
    var keyVersion: KeyVersion {
        // The key is read before anything moves.
        KeyVersion(version, ofKey: unsafe keyBytes.span)
    }
}

import GridDeterminism
import GridVersioning

/// A collection has *ended* when its key or all its fields have expired. To clients it is then absent, although it may wait for the sweep.
extension EntryTable {
    @inline(__always)
    mutating func hasEnded(_ entry: Entry?, at now: WallTime) -> Bool {
        guard let entry, entry.isCollection else { return false }
        if entry.hasExpired({ $0 <= now }) { return true }
        guard _slowPath(fieldExpiries.isInUse), let end = entry.endOfFields else { return false }
        return end <= fieldClock.time(at: now)
    }

    /// What a reader of ``CollectionExtent/visible(at:)`` is told of a hash whose fields have all expired; otherwise `nil`.
    @inline(__always)
    mutating func endedMetadata(of entry: Entry?, in extent: CollectionExtent) -> EntryMetadata? {
        guard case .visible(let now) = extent, let entry, hasEnded(entry, at: now), entry.isLive(at: now)
        else {
            return nil
        }
        // It expires with its last field, so that a reader whose clock is behind judges as for a key.
        let expiry = min(entry.endOfFields ?? now, now)
        return EntryMetadata(version: entry.version, expiry: expiry, encoding: .collection(.hash))
    }

    /// Reports that the fields up to `expiry` have left a hash, which keeps `remainingCount` others.
    func tellExpiry(
        ofFieldsUpTo expiry: UInt64, of entry: Entry, remainingCount: Int, isReplaced: Bool = false
    ) {
        recallCopies(of: entry)
        // Observers tell events apart by version, but the hash keeps its version, so the event gets one derived from the expiry.
        let stamp = HybridTimestamp(wall: WallTime(milliseconds: expiry), counter: 0)
        let version = Version(timestamp: stamp, origin: OriginTag(rawValue: UInt32(remainingCount)))
        // Safe because the key stays in place while the shard is locked.
        let key = unsafe entry.keyBytes
        observer?(.fieldsExpired, unsafe key.span, version)
        guard remainingCount == 0 else { return }
        // The entry node publishes the write that replaces the hash, so a deletion from here could arrive after it.
        if !isReplaced { observer?(.emptied, unsafe key.span, entry.version) }
        endObserver?(unsafe key.span, entry.version, false)
    }

    /// Reports what the sweep would have, for an ended collection that a write replaces; `isAdded` if the key then has a value.
    @inline(never)
    func tellEnd(of entry: Entry, replacedBy version: Version, isAdded: Bool, at now: WallTime) {
        if entry.isExpired(at: now) {
            tell(.expired, of: entry)
        } else if let end = entry.endOfFields {
            tellExpiry(ofFieldsUpTo: end.milliseconds, of: entry, remainingCount: 0, isReplaced: isAdded)
        }
        // Safe because the key stays in place while the shard is locked.
        if isAdded { observer?(.added, unsafe entry.keyBytes.span, version) }
    }
}

extension Entry {
    /// When the last field of a hash expires; `nil` if one never does, or the entry is no hash.
    ///
    /// - Precondition: the shard is locked.
    var endOfFields: WallTime? {
        @inline(never) get {
            // Safe because the lock keeps the bytes in place.
            guard collectionKind == .hash, CollectionForm.mayHaveExpiries(unsafe storedBytes[0]) else {
                return nil
            }
            return withCollection { $0.latestExpiry }?.map { WallTime(milliseconds: $0) }
        }
    }
}

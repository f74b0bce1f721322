package import GridDeterminism
import GridIdentity

/// What a read of a value has met.
package enum ValueVisit: Hashable, Sendable {
    case found
    case missing
    /// The key holds a collection, which has no value.
    case collection
}

extension ShardedStore {
    /// Calls `body` with the value of a live entry, not compressed, and marks the entry as used.
    ///
    /// `hasPassed` says whether an expiry has been reached, so no clock is read for an entry without one. `body` must be brief and must not
    /// call the store: until it returns, no memory of the shard is used again.
    package func visitValue(
        forKey key: Span<UInt8>, _ fingerprint: KeyFingerprint, hasPassed: (WallTime) -> Bool,
        _ body: (Span<UInt8>) -> Void
    ) -> ValueVisit {
        // The entry stays in place during the visit.
        if reader.visitLikelyEntry(of: key, fingerprint, hasPassed, { body(unsafe $0.storedBytes.span) }) {
            return .found
        }
        var visit = ValueVisit.missing
        _ = reader.visitEntry(of: key, fingerprint, hasPassed) { entry, dictionary in
            visit = entry.isCollection ? .collection : .found
            if !entry.isCollection { entry.withStoredEntry(dictionary) { $0.withValue(body) } }
        }
        return visit
    }

    /// The same for a part of the value, with what else is known of the entry; returns whether there is one.
    ///
    /// A compressed value is expanded up to the end of the part. If that is far in and the part short, it is stored expanded.
    package func visitEntry(
        forKey key: Span<UInt8>, _ fingerprint: KeyFingerprint, part: ValuePart = .whole, at now: WallTime,
        _ body: (Span<UInt8>, EntryOutline) -> Void
    ) -> Bool {
        var wasCostly = false
        let isFound = reader.visitEntry(of: key, fingerprint, { $0 <= now }) {
            wasCostly = $0.visit(part, $1, body)
        }
        // Nothing could be evicted for the expanded value.
        guard wasCostly, !shared.pins.pinsAny else { return isFound }
        shard(of: fingerprint.slot).withLock { $0.expand(key, fingerprint, at: now) }
        trim(afterWriting: key, at: now)
        return isFound
    }

    /// A copy of the value of a live entry, or `nil` when there is none.
    package func value(forKey key: Span<UInt8>, _ fingerprint: KeyFingerprint, at now: WallTime) -> [UInt8]? {
        reader.read(key, fingerprint, at: now) { $0.valueCopy($1) }
    }

    /// Copies the value of a live entry to the beginning of `buffer`, as far as it fits.
    ///
    /// - Returns: how long the value is, or `nil` when there is none.
    package func copyValue(
        forKey key: Span<UInt8>, _ fingerprint: KeyFingerprint, at now: WallTime,
        into buffer: inout MutableSpan<UInt8>
    ) -> Int? {
        reader.read(key, fingerprint, at: now) { $0.copyValue($1, into: &buffer) }
    }

    /// Asks for the memory that reads or writes of some keys will need: for the buckets first, then for the entries.
    ///
    /// Most of a single look-up is waiting for memory; this way many wait together. It does so for the first sixteen, about as many reads of memory as a
    /// processor has under way. It changes nothing but the time.
    ///
    /// Source: Chen, Ailamaki, Gibbons, Mowry, "Improving Hash Join Performance through Prefetching" (ICDE 2004), group prefetching.
    package func prefetch(_ fingerprints: Span<KeyFingerprint>) { reader.prefetch(fingerprints) }

    /// The keys that were read most lately, the hottest first.
    ///
    /// They are found in a sample of the reads that take no lock.
    package func hotKeys(limit: Int) -> [HotKey] { reader.hottest(limit: limit) }

    /// Whether reads without a lock are counted and sampled for hot keys; a benchmark turns it off to see what that costs.
    package var countsReads: Bool {
        get { reader.countsReads }
        set { reader.countsReads = newValue }
    }
}

package import GridDeterminism
import GridIdentity

/// The outcome of reading a value.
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
        // Safe because the entry stays in place during the visit.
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

    /// Calls `body` with a part of a live entry's value and with its outline; returns whether there is such an entry.
    ///
    /// A compressed value is decompressed up to the end of the part. After a read of a short part far into it, it is stored uncompressed.
    package func visitEntry(
        forKey key: Span<UInt8>, _ fingerprint: KeyFingerprint, part: ValuePart = .whole, at now: WallTime,
        _ body: (Span<UInt8>, EntryOutline) -> Void
    ) -> Bool {
        var wasCostly = false
        let isFound = reader.visitEntry(of: key, fingerprint, { $0 <= now }) {
            wasCostly = $0.visit(part, $1, body)
        }
        if wasCostly { ValueExpansion(in: self).expand(key, fingerprint, at: now) }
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

    /// Prefetches the memory that reads or writes of some keys will need: first the buckets, then the entries.
    ///
    /// A single look-up mostly waits for memory, and prefetching overlaps those waits. Only the first sixteen keys are prefetched,
    /// about as many loads as a processor can have in flight. It affects only the speed.
    ///
    /// Source: Chen, Ailamaki, Gibbons, Mowry, "Improving Hash Join Performance through Prefetching" (ICDE 2004), group prefetching.
    package func prefetch(_ fingerprints: Span<KeyFingerprint>) { reader.prefetch(fingerprints) }

    /// The keys that were read most lately, the hottest first.
    ///
    /// They are found in a sample of the reads that hit.
    package func hotKeys(limit: Int) -> [HotKey] { reader.hottest(limit: limit) }

    /// Whether reads without a lock are counted and sampled for hot keys; a benchmark turns it off to see what that costs.
    package var countsReads: Bool {
        get { reader.countsReads }
        set { reader.countsReads = newValue }
    }
}

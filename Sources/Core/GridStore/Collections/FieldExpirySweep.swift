private import GridCollections
import GridDeterminism

/// Removes the expired fields of hashes, which operations only skip.
///
/// It looks only at pages on which a field is due.
struct FieldExpirySweep {
    /// How many fields of one hash are removed at a time.
    private static var stepFieldCount: Int { 256 }

    private var pageNumber = 0

    /// Continues until `result` counts `budget` entries; returns `true` at the end of the shard.
    mutating func sweep(_ shard: inout Shard, budget: Int, at now: WallTime, result: inout SweepResult)
        -> Bool
    {
        // A page stays due until its hashes have no expired fields left.
        while let number = shard.table.fieldExpiries.duePage(from: pageNumber, at: now.milliseconds) {
            guard result.visitedCount < budget else { return false }
            pageNumber = number
            // Copies the keys first, because storing one hash again may move the others.
            for (key, fingerprint) in takeKeys(ofPage: number, &shard.table, at: now, result: &result) {
                result.visitedCount += expireFields(ofKey: key.span, fingerprint, in: &shard, at: now)
            }
        }
        return true
    }

    /// Takes one step in a hash; returns how many fields it has removed.
    private mutating func expireFields(
        ofKey key: Span<UInt8>, _ fingerprint: KeyFingerprint, in shard: inout Shard, at now: WallTime
    ) -> Int {
        let wasUsed = shard.location(of: key, fingerprint)?.entry.marks.contains(.used)
        // Without room for the changed copy the hash counts as evicted.
        let count = try? shard.withCollection(key, fingerprint, at: now) {
            (held, _, shard) throws(StoreError) in
            try held.expireFields(limit: Self.stepFieldCount, in: &shard)
        }
        guard let count, let stored = shard.location(of: key, fingerprint) else { return 0 }
        // Storing counts as a use, which would protect an idle hash from eviction.
        if wasUsed == false { stored.entry.remove(.used) }
        // A hash with more to remove may have moved to a page that the sweep has passed.
        if count == Self.stepFieldCount {
            pageNumber = min(pageNumber, shard.table.arena.pageNumber(of: stored.reference))
        }
        return count
    }

    private func takeKeys(
        ofPage number: Int, _ table: inout EntryTable, at now: WallTime, result: inout SweepResult
    ) -> [([UInt8], KeyFingerprint)] {
        var (keys, placeIndex, next) = ([([UInt8], KeyFingerprint)](), 0, UInt64.max)
        result.visitedCount += 1
        while let (entry, _) = table.arena.nextEntry(inPage: number, from: &placeIndex) {
            result.visitedCount += 1
            guard entry.collectionKind == .hash, entry.isLive(at: now),
                let expiry = entry.withCollection({ $0.earliestExpiry }) ?? nil
            else { continue }
            guard expiry <= now.milliseconds else {
                next = min(next, expiry)
                continue
            }
            // Safe because the key stays in place while it is copied.
            keys.append(([UInt8](copying: unsafe entry.keyBytes.span), table.fingerprint(of: entry)))
        }
        table.fieldExpiries.reset(page: number, to: next)
        return keys
    }
}

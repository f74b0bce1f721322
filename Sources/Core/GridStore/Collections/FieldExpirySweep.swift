private import GridCollections
import GridDeterminism

/// Removes the expired fields of hashes that are not being accessed.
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
                // Without room for the changed copy the hash counts as evicted.
                let hasMore = try? shard.withCollection(key.span, fingerprint, at: now) {
                    (held, _, shard) throws(StoreError) in
                    try held.expireFields(limit: Self.stepFieldCount, in: &shard)
                }
                if hasMore == true { result.visitedCount += Self.stepFieldCount }
            }
        }
        return true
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

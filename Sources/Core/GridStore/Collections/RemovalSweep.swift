private import GridCollections
import GridDeterminism
import GridIdentity

/// Drops the removal records that no owner needs any more, without waiting for the next write to their collections.
///
/// It looks only at pages on which a write has left a collection with many of them.
struct RemovalSweep {
    private var pageNumber = 0
    /// The key space that loses its records even if another copy may need them.
    private var fullSpace: KeySpace?

    /// Drops the records of a key space without waiting for other owners, and frees their memory.
    static func dropAll(of space: KeySpace, in shard: inout Shard, at now: WallTime) {
        var (sweep, result) = (RemovalSweep(), SweepResult())
        sweep.fullSpace = space
        _ = sweep.sweep(&shard, budget: .max, at: now, result: &result)
        shard.table.reclaimAll()
        shard.table.releaseMemory()
    }

    /// Continues until `result` counts `budget` entries; returns `true` at the end of the shard.
    mutating func sweep(_ shard: inout Shard, budget: Int, at now: WallTime, result: inout SweepResult)
        -> Bool
    {
        let horizon = shard.table.shared.horizon
        guard horizon.hasSeenRemovals else { return true }
        let stamp = fullSpace == nil ? horizon.forgottenRemovalStamp(in: nil, at: now) : .max
        while let number = shard.table.arena.firstPage(from: pageNumber, where: { $0.removals < stamp }) {
            guard result.visitedCount < budget else { return false }
            pageNumber = number + 1
            // Copies the keys first, because storing one collection again may move the others.
            for (key, fingerprint) in takeKeys(ofPage: number, &shard.table, at: now, result: &result) {
                let bound =
                    KeySpace(of: key.span) == fullSpace
                    ? .max : horizon.forgottenRemovalStamp(in: fingerprint.slot, at: now)
                // Without room for the smaller copy the collection counts as evicted.
                try? shard.withCollection(key.span, fingerprint, at: now) {
                    (held, _, shard) throws(StoreError) in
                    try held.forgetRemovals(upTo: bound, in: &shard)
                }
            }
        }
        return true
    }

    private func takeKeys(
        ofPage number: Int, _ table: inout EntryTable, at now: WallTime, result: inout SweepResult
    ) -> [([UInt8], KeyFingerprint)] {
        var (keys, placeIndex) = ([([UInt8], KeyFingerprint)](), 0)
        table.forgetRemovals(inPage: number)
        while let (entry, _) = table.arena.nextEntry(inPage: number, from: &placeIndex) {
            result.visitedCount += 1
            let recordCount = entry.withCollection {
                $0.hasManyRemovals ? $0.count + $0.header.removalCount : 0
            }
            guard !entry.isExpired(at: now), let recordCount, recordCount > 0 else { continue }
            result.visitedCount += recordCount
            // Safe because the key stays in place while it is copied.
            keys.append(([UInt8](copying: unsafe entry.keyBytes.span), table.fingerprint(of: entry)))
        }
        return keys
    }
}

import GridDeterminism
import GridVersioning

/// Entries behind a flush fence: hidden at once, removed by the sweep.
extension Shard {
    /// Whether the entry is still in memory only because the sweep has not come by.
    @inline(__always)
    func isFlushed(_ entry: Entry) -> Bool { fences.hides(entry, behind: directory.unsweptFence) }

    /// A fence has risen to `stamp`.
    mutating func beginFlush(upTo stamp: HybridTimestamp) {
        directory.unsweptFence = max(directory.unsweptFence, stamp.packed)
        flushedPageNumber = 0
        countsEveryEntry = true
    }

    /// Removes flushed entries, page by page, until the result counts `budget` entries; returns whether none is left.
    mutating func sweepFlushed(budget: Int, result: inout SweepResult) -> Bool {
        guard directory.unsweptFence != 0 else { return true }
        while flushedPageNumber < arena.pageCount {
            guard result.visitedCount < budget else { return false }
            result.visitedCount += removeFlushed(fromPage: flushedPageNumber)
            compact(page: flushedPageNumber)
            flushedPageNumber += 1
        }
        directory.unsweptFence = 0
        countsEveryEntry = digests.isKept || accountsForSpaceZero
        return true
    }

    /// Returns how many entries it looked at.
    @discardableResult
    mutating func removeFlushed(fromPage number: Int) -> Int {
        var (placeIndex, entryCount) = (0, 0)
        while let reference = arena.nextEntry(inPage: number, from: &placeIndex) {
            entryCount += 1
            if isFlushed(arena.entry(at: reference)) { remove(reference) }
        }
        return entryCount
    }
}

extension FenceLedger {
    /// Whether `entry` is flushed; `unsweptFence` is that of its shard, which spares most readers the look at the key space.
    @inline(__always)
    func hides(_ entry: Entry, behind unsweptFence: UInt64) -> Bool {
        _slowPath(entry.timestamp <= unsweptFence) && covers(entry.timestamp, in: entry.keySpace)
    }
}

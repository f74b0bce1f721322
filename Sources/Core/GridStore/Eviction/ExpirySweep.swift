import GridDeterminism

/// Proactive removal of expired values and old tombstones.
///
/// Each page records its earliest expiry and oldest tombstone (``PageEnds``), so a sweep visits only pages with something to remove.
/// An advance of the ``DeletionHorizon`` updates no page; it only changes the bound that the pages are compared with. While
/// removals have left many gaps, the sweep also visits sparse mixed pages, to evacuate them.
struct ExpirySweep {
    private var position = ArenaPosition()
    /// The earliest expiry and oldest tombstone among the surviving entries visited so far on the current page.
    private var ends = PageEnds()

    /// Looks at entries from where the last call stopped until the result counts `budget` of them; returns
    /// `false` when the end of the shard was reached.
    mutating func sweep(
        budget: Int, at now: WallTime, result: inout SweepResult,
        _ evictor: inout Evictor, _ table: inout EntryTable
    ) -> Bool {
        defer { if result.visitedCount > 0 { table.reclaimAll() } else { table.reclaimIfIdle() } }
        evictor.noteSweep(at: now)
        guard evictor.sweepFlushed(budget: budget, result: &result, &table) else { return true }
        let bounds = PageEnds(
            expiry: now.milliseconds, deletion: table.shared.horizon.forgottenStamp(at: now))
        while result.visitedCount < budget {
            if position.placeIndex == 0 {
                let hasManyGaps = Compaction.isDueInBackground(in: table.arena)
                let next = table.arena.firstPage(from: position.pageNumber) {
                    $0.ends.isReached(by: bounds) || hasManyGaps && $0.use == .mixed && $0.isSparse
                }
                guard let number = next else { return false }
                (position, ends) = (ArenaPosition(pageNumber: number), PageEnds())
                table[endsOfPage: number] = PageEnds()
                prefetchBuckets(ofPage: number, endedBy: bounds, in: table)
            } else if position.pageNumber >= table.arena.pageCount {
                return false
            }
            let number = position.pageNumber
            let places = table.arena.places(ofPage: number)
            while let places {
                guard result.visitedCount < budget else { return true }
                guard let (entry, reference) = places.nextEntry(from: &position.placeIndex) else { break }
                result.visitedCount += 1
                guard bounds.covers(entry) else {
                    ends.note(entry)
                    continue
                }
                if entry.isTombstone { result.collectedTombstoneCount += 1 } else { result.expiredCount += 1 }
                evictor.end(entry, at: reference, now: now, &table)
            }
            table[endsOfPage: number].note(ends)
            evictor.compact(page: number, &table)
            position = ArenaPosition(pageNumber: number + 1)
        }
        return true
    }

    /// Prefetches the buckets of a page's removable entries together, so that each removal does not wait for a cache miss.
    private func prefetchBuckets(ofPage number: Int, endedBy bounds: PageEnds, in table: borrowing EntryTable)
    {
        guard let places = table.arena.places(ofPage: number) else { return }
        places.prefetch()
        var placeIndex = 0
        while let (entry, _) = places.nextEntry(from: &placeIndex) {
            guard bounds.covers(entry) else { continue }
            table.directory.firstBucket(of: table.fingerprint(of: entry))?.prefetch()
        }
    }
}

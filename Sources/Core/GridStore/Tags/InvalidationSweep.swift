import GridDeterminism

/// Removes the entries of one shard whose tags were invalidated, as if they had expired.
///
/// Readers do not wait for it: they check the fences. A pass looks at every entry, so passes are spaced to take about 1 % of a core.
struct InvalidationSweep {
    private static let leastPause = Duration.seconds(1)
    /// How long the pause is for each entry of the store.
    private static let pausePerEntry = Duration.microseconds(4)

    /// The next page of the pass that is under way.
    private var pageNumber: Int?
    /// The revision of the fences when the latest pass began.
    private var revision: UInt64 = 0
    private var beganAt = WallTime(milliseconds: 0)
    /// The revision of the fences when the latest complete pass began.
    private(set) var sweptRevision: UInt64 = 0

    /// Continues the pass until `result` counts `budget` entries; returns `false` if the pass is not finished.
    mutating func sweep(
        budget: Int, at now: WallTime, result: inout SweepResult, _ evictor: inout Evictor,
        _ table: inout EntryTable
    ) -> Bool {
        if pageNumber == nil { beginIfDue(at: now, &table) }
        while let number = pageNumber, number < table.arena.pageCount {
            guard result.visitedCount < budget else { return false }
            sweep(page: number, at: now, result: &result, &evictor, &table)
            evictor.compact(page: number, &table)
            pageNumber = number + 1
        }
        while let number = table.pagesWithMovedInvalidEntries.popLast() {
            guard pageNumber != nil, number < table.arena.pageCount else { continue }
            sweep(page: number, at: now, result: &result, &evictor, &table)
        }
        if pageNumber.take() != nil { sweptRevision = revision }
        return true
    }

    private func sweep(
        page number: Int, at now: WallTime, result: inout SweepResult, _ evictor: inout Evictor,
        _ table: inout EntryTable
    ) {
        var placeIndex = 0
        while let (entry, reference) = table.arena.nextEntry(inPage: number, from: &placeIndex) {
            result.visitedCount += 1
            guard entry.isInvalidated(by: table.shared.tags) else { continue }
            result.expiredCount += 1
            evictor.end(entry, at: reference, now: now, &table)
        }
    }

    private mutating func beginIfDue(at now: WallTime, _ table: inout EntryTable) {
        let latest = table.shared.tags.revision
        if table.sums.labelledCount == 0 { sweptRevision = latest }
        guard table.sums.labelledCount > 0, latest != revision || table.hasNewInvalidEntries else { return }
        let pause = max(Self.leastPause, Self.pausePerEntry * (table.index.count * table.settings.shardCount))
        guard now < beganAt || beganAt + pause <= now else { return }
        (pageNumber, revision, beganAt, table.hasNewInvalidEntries) = (0, latest, now, false)
    }
}

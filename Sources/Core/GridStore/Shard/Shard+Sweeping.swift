import GridDeterminism

/// Where a walk through the places of an arena goes on.
struct ArenaPosition {
    var pageNumber = 0
    /// Not zero when the walk is within the page.
    var placeIndex = 0
    /// When the entries end that were met on the page and stay.
    var ends = PageEnds()
}

/// Proactive removal of what time has ended.
///
/// Every page knows before when none of its entries ends, so a sweep touches only pages on which it finds something. That
/// deletions may be forgotten earlier than thought changes nothing on any page: only what the pages are compared with.
extension Shard {
    /// Looks at entries from `position` on, which is advanced, until the result counts `budget` of them; returns
    /// `false` when the end of the shard was reached.
    mutating func sweep(
        from position: inout ArenaPosition, budget: Int, at now: WallTime, extendingGraceBy extra: Duration,
        result: inout SweepResult
    ) -> Bool {
        defer { reclaimAll() }
        sweptAt = now
        guard sweepFlushed(budget: budget, result: &result) else { return true }
        let bounds = PageEnds(expiry: now.milliseconds, deletion: forgottenStamp(at: now - extra))
        while result.visitedCount < budget {
            if position.placeIndex == 0 {
                guard let number = arena.firstPage(from: position.pageNumber, endingBy: bounds)
                else { return false }
                position = ArenaPosition(pageNumber: number)
                arena.forgetEnds(ofPage: number)
                prefetchBuckets(ofPage: number, endedBy: bounds)
            } else if position.pageNumber >= arena.pageCount {
                return false
            }
            let number = position.pageNumber
            guard sweepPage(at: &position, budget: budget, endedBy: bounds, at: now, result: &result) else {
                break
            }
            arena.note(position.ends, inPage: number)
            compact(page: number)
            position = ArenaPosition(pageNumber: number + 1)
        }
        return true
    }

    /// Asks for the buckets of what has ended on a page, all at once, because a removal would wait for each.
    private func prefetchBuckets(ofPage number: Int, endedBy bounds: PageEnds) {
        guard let places = arena.places(ofPage: number) else { return }
        places.prefetch()
        for placeIndex in 0..<places.count {
            guard let entry = places[placeIndex], bounds.covers(entry) else { continue }
            directory.firstBucket(of: fingerprint(of: entry))?.prefetch()
        }
    }

    /// Looks at entries of one page; returns whether it reached the end of the page.
    private mutating func sweepPage(
        at position: inout ArenaPosition, budget: Int, endedBy bounds: PageEnds, at now: WallTime,
        result: inout SweepResult
    ) -> Bool {
        guard let places = arena.places(ofPage: position.pageNumber) else { return true }
        while result.visitedCount < budget {
            let placeIndex = position.placeIndex
            guard placeIndex < places.count else { return true }
            position.placeIndex += 1
            guard let entry = places[placeIndex] else { continue }
            result.visitedCount += 1
            if bounds.covers(entry) {
                end(
                    arena.reference(page: position.pageNumber, placeIndex: placeIndex), at: now,
                    result: &result)
            } else {
                position.ends.note(entry)
            }
        }
        return false
    }

    /// Gives a page back of which little is left, when that fits elsewhere.
    mutating func compact(page number: Int) {
        reclaimAll()
        if arena.isSparse(page: number) { evacuate(page: number) }
    }

    /// Removes an entry whose time is over.
    private mutating func end(_ reference: EntryReference, at now: WallTime, result: inout SweepResult) {
        let entry = arena.entry(at: reference)
        if entry.isTombstone {
            result.collectedTombstoneCount += 1
            return remove(reference)
        }
        result.expiredCount += 1
        tell(.expired, of: entry)
        counters.expirationCount += 1
        if isPastGrace(entry.version, at: now) {
            remove(reference)
        } else if !turnIntoTombstone(reference) {
            counters.evictedTombstoneCount += 1
            noteEviction(of: entry, at: now)
            remove(reference)
        }
    }

    /// Drops the value of an expired entry, and keeps its version until no older one can come; returns `false` when
    /// there is no memory for that without eviction, or tombstones have their part already.
    private mutating func turnIntoTombstone(_ reference: EntryReference) -> Bool {
        let entry = arena.entry(at: reference)
        let byteCount = Entry.byteCount(
            keyByteCount: entry.keyByteCount, storedByteCount: 0, encoding: .raw)
        guard counters.tombstoneByteCount + byteCount <= tombstoneLimitInBytes,
            let place = arena.allocate(byteCount: byteCount, budget: &budget)
        else { return false }
        let location = location(of: reference, fingerprint(of: entry))
        // The key stays in place while it is copied.
        arena.entry(at: place).write(
            key: unsafe entry.keyBytes.span, slotIndex: entry.slotIndex,
            metadata: .tombstone(version: entry.version), stored: Span(), marks: .held)
        location.bucket.replace(at: location.lane, with: place)
        uncount(entry, at: reference)
        retire(entry, at: reference)
        count(arena.entry(at: place), at: place)
        return true
    }
}

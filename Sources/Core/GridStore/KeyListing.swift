private import GridCollections
package import GridDeterminism
package import GridIdentity

/// Goes through all keys of a store.
///
/// A *place* is the listing's cursor: an index table, and a position within it in ``ScanCursor`` order. So a key that is ahead of a
/// place stays ahead of it. In a large table several buckets may have the same place, and are reported together.
package struct KeyListing {
    /// How many places there are, as a binary logarithm.
    ///
    /// With more, the cursors of very large clusters would be too long for their clients.
    private static let placeBitCount = 22

    private let store: ShardedStore

    package init(of store: ShardedStore) { self.store = store }

    /// Calls `body` with every live key in a part of the slots, bucket by bucket from `place` on, until `body` returns `false`
    /// or `bucketLimit` buckets were looked at.
    ///
    /// Keys that are there from the first call to the last are reported at least once, even while others are written. What is
    /// left of a place is reported after `body` has returned `false`. `body` runs within a lock and must not call the store.
    ///
    /// - Returns: the place where to go on, which is greater, or `nil` at the end.
    package func visitKeys(
        in part: SlotPart, from place: Int = 0, bucketLimit: Int = .max, at now: WallTime,
        _ body: (_ key: Span<UInt8>, _ slot: KeySlot) -> Bool
    ) -> Int? {
        let tableCount = store.settings.tableCount
        let count = max(1, tableCount / part.count)
        let bitCount = Self.placeBitCount - count.trailingZeroBitCount
        var index = place >> bitCount
        var cursor = ScanCursor(reversedHash: UInt64(place) << UInt64(UInt64.bitWidth - bitCount))
        var visitedCount = 0
        var goesOn = true
        while index < count {
            let isPlace = cursor.reversedHash << UInt64(bitCount) == 0
            if isPlace, !goesOn || visitedCount >= bucketLimit {
                return index << bitCount | Int(cursor.reversedHash >> UInt64(UInt64.bitWidth - bitCount))
            }
            let number = (part.index + index * part.count) % tableCount
            let shard = store.shard(of: KeySlot(index: UInt16(number)))
            let next = shard.withLock { state in
                let fieldTime = state.table.fieldExpiries.isInUse ? state.table.fieldClock.time(at: now) : nil
                return IndexScan(ofTable: number, in: shard.directory).visitBucket(
                    at: cursor, hiding: store.shared.fences
                ) { entry in
                    let slot = KeySlot(index: entry.slotIndex)
                    guard part.contains(slot), entry.isLive(at: now),
                        !entry.isInvalidated(by: store.shared.tags),
                        fieldTime.map({ entry.endOfFields ?? .maximum > $0 }) ?? true
                    else { return }
                    entry.withStoredEntry(store.settings.dictionary) { goesOn = body($0.key, slot) && goesOn }
                }
            }
            visitedCount += 1
            if next == nil { index += 1 }
            cursor = next ?? .start
        }
        return nil
    }

    /// A live key that the random number `draw` selects; `nil` if there is none.
    package func anyKey(_ draw: UInt64, at now: WallTime) -> [UInt8]? {
        guard store.liveEntryCount > 0 else { return nil }
        var found: [[UInt8]] = []
        for start in [Int(draw & (1 << Self.placeBitCount - 1)), 0] where found.isEmpty {
            _ = visitKeys(in: .all, from: start, at: now) { key, _ in
                found.append([UInt8](copying: key))
                return false
            }
        }
        return found.isEmpty ? nil : found[Int((draw >> 32) % UInt64(found.count))]
    }
}

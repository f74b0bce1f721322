import GridIdentity

/// A walk through the entries of one ``IndexTable`` in steps of a few microseconds, each within the lock of its shard.
struct IndexScan {
    /// A step ends with the bucket in which it has found so many entries.
    private static var entryLimit: Int { 64 }
    /// How many buckets a step looks at, at most.
    private static var bucketLimit: Int { 256 }

    private let directory: ShardDirectory
    private let table: IndexTable
    /// Only entries with `tag` in the bits of `mask` are touched.
    private let tag: UInt8
    private let mask: UInt8

    /// Covers the entries of a slot, and in a small store those of some others.
    init(of slot: KeySlot, in directory: ShardDirectory) {
        self.directory = directory
        table = directory.table(ofSlot: slot.index)
        (tag, mask) = (KeyFingerprint.slotBits(of: slot.index), KeyFingerprint.slotMask)
    }

    /// Covers a whole table, whose number is that of its first slot.
    init(ofTable number: Int, in directory: ShardDirectory) {
        self.directory = directory
        table = directory.table(ofSlot: UInt16(number))
        (tag, mask) = (0, 0)
    }

    /// Calls `body` with the entries from `start` on that are not flushed; returns where to go on, or `nil` at the `end`.
    ///
    /// When `body` has returned `false`, the step ends with that bucket. `body` may remove the entry that it is given.
    @inline(__always)
    func step(
        from start: ScanCursor, to end: ScanCursor? = nil, hiding fences: FenceLedger,
        _ body: (Entry, EntryReference) -> Bool
    ) -> ScanCursor? {
        var found: [Found] = []
        let next = gather(from: start, to: end, into: &found)
        let fence = directory.unsweptFence
        var goesOn = true
        for index in found.indices {
            let (reference, bucket) = found[index]
            if !goesOn, bucket != found[index - 1].bucket { return bucket }
            let entry = directory.entry(at: reference)
            if !fences.hides(entry, behind: fence), !body(entry, reference) { goesOn = false }
        }
        return next
    }

    /// Calls `body` with the entries of the bucket at `cursor` that are not flushed; returns where the next one begins.
    func visitBucket(at cursor: ScanCursor, hiding fences: FenceLedger, _ body: (Entry) -> Void)
        -> ScanCursor?
    {
        guard table.homeCount > 0 else { return nil }
        let fence = directory.unsweptFence
        return visitBucket(at: cursor) { reference in
            let entry = directory.entry(at: reference)
            if !fences.hides(entry, behind: fence) { body(entry) }
        }
    }

    private typealias Found = (reference: EntryReference, bucket: ScanCursor)

    /// All entries are prefetched before the first is read, so that their cache misses overlap.
    private func gather(from start: ScanCursor, to end: ScanCursor?, into found: inout [Found]) -> ScanCursor?
    {
        guard table.homeCount > 0 else { return nil }
        var (next, bucketCount) = (Optional(start), 0)
        while let cursor = next, found.count < Self.entryLimit, bucketCount < Self.bucketLimit {
            next = visitBucket(at: cursor) { reference in
                if found.isEmpty { found.reserveCapacity(Self.entryLimit + HashBucket.laneCount) }
                found.append((reference, cursor))
            }
            if let end, let following = next, end <= following { next = nil }
            bucketCount += 1
        }
        // A prefetch that misses the TLB stalls until the page walk ends. Only in a tight loop do several page walks overlap.
        for (reference, _) in found { directory.entry(at: reference).prefetchAll() }
        directory.count(ScanEffort(bucketCount: bucketCount, entryCount: found.count))
        return next
    }

    /// - Precondition: the table has a home bucket.
    @inline(__always)
    private func visitBucket(at cursor: ScanCursor, _ body: (EntryReference) -> Void) -> ScanCursor? {
        let homeCount = table.homeCount
        let number = IndexTable.homeNumber(of: cursor.reversedHash.bitsReversed, among: homeCount)
        var bitCount = Int.bitWidth - (homeCount - 1).leadingZeroBitCount
        // A bucket that has not been split in this round is selected by one hash bit fewer.
        if number | 1 << (bitCount - 1) >= homeCount { bitCount -= 1 }
        let width: UInt64 = 1 << (UInt64.bitWidth - bitCount)
        // The buckets of a walk do not lie side by side, so the processor cannot guess which ones will be needed.
        table.home(of: (cursor.reversedHash &+ width << 4).bitsReversed)?.prefetch()
        var next: HashBucket? = table.homes.bucket(number)
        while let bucket = next {
            for lane in bucket.lanes(matching: tag, mask: mask) { body(bucket.reference(at: lane)) }
            next = directory.overflow(of: bucket)
        }
        // The sum wraps around to zero after the last bucket.
        let following = (cursor.reversedHash & ~(width &- 1)) &+ width
        return following == 0 ? nil : ScanCursor(reversedHash: following)
    }
}

/// How many buckets and entries the scans of slots have visited.
package struct ScanEffort: Hashable, Sendable {
    package var bucketCount = 0
    package var entryCount = 0
}

extension ScanEffort {
    /// The total for `store` since it was created.
    package init(of store: ShardedStore) {
        let efforts = store.shards.map(\.directory.scanEffort)
        self.init(
            bucketCount: efforts.reduce(0) { $0 + $1.bucketCount },
            entryCount: efforts.reduce(0) { $0 + $1.entryCount })
    }
}

extension UInt64 {
    /// The same bits from the last to the first.
    ///
    /// Source: Warren, "Hacker's Delight", section 7-1.
    fileprivate var bitsReversed: UInt64 {
        var bits = byteSwapped
        bits = bits >> 4 & 0x0F0F_0F0F_0F0F_0F0F | (bits & 0x0F0F_0F0F_0F0F_0F0F) << 4
        bits = bits >> 2 & 0x3333_3333_3333_3333 | (bits & 0x3333_3333_3333_3333) << 2
        return bits >> 1 & 0x5555_5555_5555_5555 | (bits & 0x5555_5555_5555_5555) << 1
    }
}

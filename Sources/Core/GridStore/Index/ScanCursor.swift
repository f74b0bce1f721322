/// Where a walk through the buckets of a shard stands.
///
/// Hashes come in the order of their reversed bits. The lowest bits of a hash decide on its bucket, so the hashes of one bucket
/// lie side by side in this order: a split divides such a stretch, and a merge joins two. What is ahead stays ahead, however the
/// index grows and shrinks. A cursor belongs to the store and slot that gave it.
///
/// Source: the order in which Redis walks through its tables for `SCAN`.
package struct ScanCursor: Hashable, Comparable, Sendable {
    /// The bits of the next hash, the lowest first.
    package let reversedHash: UInt64

    /// The beginning of every slot.
    package static let start = ScanCursor(reversedHash: 0)

    package init(reversedHash: UInt64) { self.reversedHash = reversedHash }

    package static func < (left: ScanCursor, right: ScanCursor) -> Bool {
        left.reversedHash < right.reversedHash
    }
}

/// A stretch of a scan; like its cursors, it has a meaning only in the store that gave them.
package struct ScanRange: Hashable, Sendable {
    package let start: ScanCursor
    /// `nil` for the end of the slot.
    package let end: ScanCursor?

    package init(from start: ScanCursor, to end: ScanCursor?) { (self.start, self.end) = (start, end) }

    package func contains(_ cursor: ScanCursor) -> Bool { start <= cursor && end.map { cursor < $0 } ?? true }
}

extension ShardDirectory {
    /// How many buckets one call looks at, at most, besides the limit on entries: bounds the time under the lock.
    private static var scannedBucketCount: Int { 1_024 }

    /// Calls `body`, within the lock, with the entries of a slot, bucket by bucket from `cursor` on, until there were
    /// `limit` or enough buckets were looked at; returns where to go on, or `nil` at the end.
    func scan(
        slotIndex: UInt16, from cursor: ScanCursor, limit: Int = .max, hiding fences: FenceLedger,
        _ body: (Entry, EntryReference) -> Void
    ) -> ScanCursor? {
        let (tag, mask) = (KeyFingerprint.slotBits(of: slotIndex), KeyFingerprint.slotMask)
        var (count, next) = (0, Optional(cursor))
        for _ in 0..<Self.scannedBucketCount {
            guard let cursor = next, count < limit else { break }
            next = visitBucket(at: cursor, tag: tag, mask: mask, hiding: fences) { entry, reference in
                guard entry.slotIndex == slotIndex else { return }
                count += 1
                body(entry, reference)
            }
        }
        return next
    }

    /// Calls `body` with the entries of the bucket at `cursor` that are not flushed; returns where the next one begins.
    ///
    /// Only entries with `tag` in the bits of `mask` are touched.
    @inline(__always)
    func visitBucket(
        at cursor: ScanCursor, tag: UInt8 = 0, mask: UInt8 = 0, hiding fences: FenceLedger,
        _ body: (Entry, EntryReference) -> Void
    ) -> ScanCursor? {
        guard homeCount > 0 else { return nil }
        let ((number, following), fence) = (step(from: cursor), unsweptFence)
        var next: HashBucket? = homes.bucket(number)
        while let bucket = next {
            for lane in bucket.lanes(matching: tag, mask: mask) {
                let reference = bucket.reference(at: lane)
                let entry = entry(at: reference)
                // Without a fence the entry is not read here, so that a caller can prefetch it.
                if fence == 0 || !fences.hides(entry, behind: fence) { body(entry, reference) }
            }
            next = overflow(of: bucket)
        }
        return following
    }

    /// The home bucket of the hash at `cursor`, and where the next bucket begins.
    ///
    /// - Precondition: there is a home bucket.
    @inline(__always)
    private func step(from cursor: ScanCursor) -> (homeNumber: Int, next: ScanCursor?) {
        let homeCount = homeCount
        let number = Self.homeNumber(of: cursor.reversedHash.bitsReversed, among: homeCount)
        var bitCount = Int.bitWidth - (homeCount - 1).leadingZeroBitCount
        // One bit less decides on a bucket that is not split yet.
        if number | 1 << (bitCount - 1) >= homeCount { bitCount -= 1 }
        let width: UInt64 = 1 << (UInt64.bitWidth - bitCount)
        // The buckets of a walk do not lie side by side, so the processor cannot guess which ones will be needed.
        let distant = (cursor.reversedHash &+ width << 4).bitsReversed
        homes.bucket(Self.homeNumber(of: distant, among: homeCount)).prefetch()
        // Behind the last bucket the sum is zero.
        let next = (cursor.reversedHash & ~(width &- 1)) &+ width
        return (number, next == 0 ? nil : ScanCursor(reversedHash: next))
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

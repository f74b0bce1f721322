/// Where a walk through the buckets of a shard stands.
///
/// Hashes come in the order of their reversed bits. The lowest bits of a hash decide on its bucket, so the hashes of one bucket
/// lie side by side in this order: a split divides such a stretch, and a merge joins two. What is ahead stays ahead, however the
/// index grows and shrinks. A cursor belongs to the store and slot that gave it.
///
/// Source: the order in which Redis walks through its tables for `SCAN`.
package struct ScanCursor: Hashable, Sendable {
    /// The bits of the next hash, the lowest first.
    let reversedHash: UInt64

    /// The beginning of every slot.
    package static let start = ScanCursor(reversedHash: 0)
}

extension ShardDirectory {
    /// The home bucket of the hash at `cursor`, and where the next bucket begins.
    ///
    /// - Precondition: there is a home bucket.
    func step(from cursor: ScanCursor) -> (homeNumber: Int, next: ScanCursor?) {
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

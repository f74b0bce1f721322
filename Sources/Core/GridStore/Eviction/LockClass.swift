import GridDeterminism
import GridVersioning

/// A class of entries that were taken like locks; see ``EntryMetadata/isClaimed``.
///
/// An evicted lock can be granted again, so each class is evicted last while it stays within its share of the shard. Clients also fill
/// a cache with conditional writes. Those mostly have long lifetimes, so a flood of them spares the locks with short ones.
enum LockClass: Int {
    case brief
    case lasting

    private static var longestBriefMilliseconds: UInt64 { 600_000 }
    /// Each class's share of the memory is one divided by this number.
    fileprivate static var shareDivisor: Int { 16 }

    @inline(__always)
    init?(of entry: Entry) {
        guard entry.marks.contains(.claimed) else { return nil }
        let end = entry.version.timestamp.wall.milliseconds + Self.longestBriefMilliseconds
        self = entry.expiryMilliseconds <= end ? .brief : .lasting
    }
}

extension EntryTable {
    /// Whether the entry may be a lock, and its class is within its share.
    @inline(__always)
    func isSparedLock(_ entry: Entry) -> Bool {
        guard let lockClass = LockClass(of: entry) else { return false }
        return sums.lockByteCounts[lockClass.rawValue] <= budget.reachableLimitInBytes
            / LockClass.shareDivisor
    }
}

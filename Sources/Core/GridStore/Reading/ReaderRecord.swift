import Synchronization

/// The shard that one thread is reading, and the thread's read counters; only that thread writes to the record.
///
/// Two cache lines long, because processors fetch lines in pairs.
struct ReaderRecord: ~Copyable {
    private static let shardMask: UInt64 = 0xFFFF

    /// In the low 16 bits, the number of the shard being read plus one, or zero for none; in the other bits, a count of visits.
    let place = Atomic<UInt64>(0)
    let hitCount = Atomic<UInt64>(0)
    let absentCount = Atomic<UInt64>(0)
    let deletedCount = Atomic<UInt64>(0)
    let expiredCount = Atomic<UInt64>(0)
    /// Whether writers know of the thread and run its memory fence with `membarrier`; if not, the thread runs the fence itself.
    let isFencedByOthers = Atomic(false)
    private let padding = InlineArray<10, UInt64>(repeating: 0)

    /// Whether a thread with this ``place`` word is reading no shard.
    @inline(__always)
    static func isAway(_ word: UInt64) -> Bool { word & shardMask == 0 }

    /// Whether a thread with this ``place`` word is reading the given shard, or all shards.
    static func isReading(_ word: UInt64, shard number: Int) -> Bool {
        let place = Int(word & shardMask)
        return place == number + 1 || place == ReaderRegistry.everyShard + 1
    }

    /// The ``place`` word that ends a visit: no shard, and the next visit count.
    @inline(__always)
    static func afterVisit(_ word: UInt64) -> UInt64 { (word | shardMask) &+ 1 }
}

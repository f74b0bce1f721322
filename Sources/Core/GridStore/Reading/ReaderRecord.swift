import Synchronization

/// What one thread says about its reads of a store; nobody else writes here.
///
/// Two cache lines long, because processors fetch lines in pairs.
struct ReaderRecord: ~Copyable {
    private static let shardMask: UInt64 = 0xFFFF

    /// The number of the shard that the thread reads, plus one, or zero when it reads none; above it how many visits there were.
    let place = Atomic<UInt64>(0)
    let hitCount = Atomic<UInt64>(0)
    let absentCount = Atomic<UInt64>(0)
    let deletedCount = Atomic<UInt64>(0)
    let expiredCount = Atomic<UInt64>(0)
    /// Whether writers know of the thread and can fence it; if not, it fences itself.
    let isFencedByOthers = Atomic(false)
    private let padding = InlineArray<10, UInt64>(repeating: 0)

    /// Whether a thread whose record says this reads nothing.
    @inline(__always)
    static func isAway(_ word: UInt64) -> Bool { word & shardMask == 0 }

    /// Whether a thread whose record says this reads the shard, or all of them.
    static func isReading(_ word: UInt64, shard number: Int) -> Bool {
        let place = Int(word & shardMask)
        return place == number + 1 || place == ReaderRegistry.everyShard + 1
    }

    /// What a record says when the visit is over during which it said this.
    @inline(__always)
    static func afterVisit(_ word: UInt64) -> UInt64 { (word | shardMask) &+ 1 }
}

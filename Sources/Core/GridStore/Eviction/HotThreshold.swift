import GridDeterminism
import Synchronization

/// Decides how many reads make an entry of one shard *hot*, so that the other owners are told to keep it.
///
/// The first read sets the reference bit, and three counted reads after it make the entry hot. A copy that only waits for a
/// failure displaces entries that are being read. So if the hot entries exceed their share in a round of the CLOCK hand, only a
/// sample of the reads is counted in the next one.
///
/// Readers use it without the lock of the shard.
struct HotThreshold: ~Copyable, Sendable {
    /// The entries that become hot by reads at this node take one in so many bytes of the limit.
    private static var shareDivisor: Int { 512 }
    /// The level falls by one in a round, so it takes this many rounds to double the sample.
    private static var levelsPerHalving: Int { 4 }
    /// An entry that is read about 50 times in a round is hot in any case.
    private static var maximumLevel: Int { 5 * levelsPerHalving - 1 }

    /// How small the sample of counted reads is.
    private let level = Atomic(0)
    private let hotByteCount = Atomic(0)

    /// Counts the read with this number in the marks of an entry that is not hot; returns whether the entry is due to become hot.
    func count(read number: UInt64, of entry: Entry) -> Bool {
        guard entry.marks.contains(.used) else {
            entry.add(.used)
            return false
        }
        // Unmixed, the numbers of one key in a cycle of reads could stay outside of the sample for a long time.
        let halvingCount = level.load(ordering: .relaxed) / Self.levelsPerHalving
        guard HotKeys.isSampled(StableHash.mix(number), oneInTwoToThe: halvingCount) else { return false }
        let count = entry.reprieveCount
        if count < Entry.coolingCount { entry.setReprieveCount(count + 1) }
        return count >= Entry.coolingCount
    }

    func noteHot(byteCount: Int) { hotByteCount.wrappingAdd(byteCount, ordering: .relaxed) }

    /// Adapts the sample at the end of a round of the hand.
    func endRound(limitInBytes: Int) {
        let byteCount = hotByteCount.exchange(0, ordering: .relaxed)
        let share = max(1, limitInBytes / Self.shareDivisor)
        let excess = Int.bitWidth - (byteCount / share).leadingZeroBitCount
        let step = byteCount < share / 2 ? -1 : excess * Self.levelsPerHalving
        level.store(min(max(level.load(ordering: .relaxed) + step, 0), Self.maximumLevel), ordering: .relaxed)
    }
}

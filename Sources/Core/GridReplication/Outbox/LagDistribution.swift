import GridDeterminism

/// How long changes took to reach an owner, counted by powers of two of a millisecond.
package struct LagDistribution: Hashable, Sendable {
    /// The number of buckets; the last one takes all lags from about nine minutes on.
    private static let classCount = 21

    /// Changes that took less than 1 ms, less than 2 ms, less than 4 ms, and so on; empty before the first one.
    private var counts: [UInt64] = []
    package private(set) var count: UInt64 = 0
    /// All lags added up.
    package private(set) var total = Duration.zero
    package private(set) var longest = Duration.zero

    package init() {}

    package mutating func add(_ lag: Duration) {
        if counts.isEmpty { counts = [UInt64](repeating: 0, count: Self.classCount) }
        let milliseconds = lag.wholeMilliseconds
        counts[min(UInt64.bitWidth - milliseconds.leadingZeroBitCount, Self.classCount - 1)] += 1
        count += 1
        total += lag
        longest = max(longest, lag)
    }

    /// How many changes took less than each of these times, ascending; those that took longer than the last are in
    /// ``count`` only.
    package var cumulativeCounts: [(bound: Duration, count: UInt64)] {
        var sum: UInt64 = 0
        return (0..<Self.classCount - 1).map { index in
            sum += counts.isEmpty ? 0 : counts[index]
            return (.milliseconds(1 << index), sum)
        }
    }

    /// A percentile of the lags, rounded up to the end of its bucket; zero if there are none.
    package func percentile(_ percentage: Int) -> Duration {
        let rank = max(1, (count * UInt64(percentage) + 99) / 100)
        var seen: UInt64 = 0
        for (index, count) in counts.enumerated() {
            seen += count
            guard seen >= rank, index < Self.classCount - 1 else { continue }
            return min(.milliseconds(1 << index), longest)
        }
        return longest
    }
}

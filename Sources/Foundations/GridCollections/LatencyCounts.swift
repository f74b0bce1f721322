/// A histogram of latencies with a relative precision of one sixteenth.
package struct LatencyCounts: Hashable, Sendable {
    /// The number of buckets between one power of two and the next.
    private static let partCount = 16

    package private(set) var count = 0
    /// In nanoseconds.
    package private(set) var longest: UInt64 = 0
    private var counts = [Int](repeating: 0, count: 64 * partCount)

    package init() {}

    package mutating func add(nanoseconds: UInt64) {
        counts[Self.index(of: nanoseconds)] += 1
        count += 1
        longest = max(longest, nanoseconds)
    }

    /// Adds the counts of another histogram.
    package mutating func add(_ other: LatencyCounts) {
        for index in counts.indices { counts[index] += other.counts[index] }
        count += other.count
        longest = max(longest, other.longest)
    }

    /// The latency within which `perMillion` millionths of the samples fall, in nanoseconds and rounded up; 0 without samples.
    package func percentile(perMillion: Int) -> UInt64 {
        var remaining = max(1, (count * perMillion + 999_999) / 1_000_000)
        for index in counts.indices {
            remaining -= counts[index]
            if remaining <= 0, count > 0 { return min(Self.upperBound(of: index), longest) }
        }
        return longest
    }

    private static func index(of nanoseconds: UInt64) -> Int {
        guard nanoseconds >= UInt64(partCount) else { return Int(nanoseconds) }
        let power = 63 - nanoseconds.leadingZeroBitCount
        // The four bits after the highest set bit select the bucket.
        return (power - 3) * partCount + Int(nanoseconds >> (power - 4) & 15)
    }

    /// The longest time that counts at `index`.
    private static func upperBound(of index: Int) -> UInt64 {
        guard index >= partCount else { return UInt64(index) }
        let (power, part) = (index / partCount + 3, UInt64(index % partCount))
        return (UInt64(partCount) + part + 1) << (power - 4) &- 1
    }
}

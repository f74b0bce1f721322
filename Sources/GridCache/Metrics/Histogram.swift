/// A cumulative histogram of durations, in the form of Prometheus.
package struct Histogram: Hashable, Sendable {
    /// The number of samples up to and including `bound`.
    package struct Bucket: Hashable, Sendable {
        package let bound: Duration
        package var count: UInt64

        package init(bound: Duration, count: UInt64) {
            self.bound = bound
            self.count = count
        }
    }

    package private(set) var buckets: [Bucket]
    package private(set) var count: UInt64 = 0
    package private(set) var sum = Duration.zero

    /// Makes an empty histogram.
    ///
    /// - Precondition: the bounds ascend.
    package init(bounds: [Duration]) {
        precondition(zip(bounds, bounds.dropFirst()).allSatisfy(<), "bounds do not ascend: \(bounds)")
        buckets = bounds.map { Bucket(bound: $0, count: 0) }
    }

    /// Makes a histogram from existing counts.
    package init(buckets: [Bucket], count: UInt64, sum: Duration) {
        self.buckets = buckets
        self.count = count
        self.sum = sum
    }

    package mutating func add(_ time: Duration) {
        for index in buckets.indices where time <= buckets[index].bound { buckets[index].count += 1 }
        count += 1
        sum += time
    }
}

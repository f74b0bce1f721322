/// How many of some things took how long, as Prometheus counts them.
struct Histogram: Hashable, Sendable {
    /// Everything that took no longer than `bound`.
    struct Bucket: Hashable, Sendable {
        let bound: Duration
        var count: UInt64
    }

    private(set) var buckets: [Bucket]
    private(set) var count: UInt64 = 0
    private(set) var sum = Duration.zero

    /// Makes an empty histogram.
    ///
    /// - Precondition: the bounds ascend.
    init(bounds: [Duration]) {
        precondition(zip(bounds, bounds.dropFirst()).allSatisfy(<), "bounds do not ascend: \(bounds)")
        buckets = bounds.map { Bucket(bound: $0, count: 0) }
    }

    /// Takes over what was counted elsewhere.
    init(buckets: [Bucket], count: UInt64, sum: Duration) {
        self.buckets = buckets
        self.count = count
        self.sum = sum
    }

    mutating func add(_ time: Duration) {
        for index in buckets.indices where time <= buckets[index].bound { buckets[index].count += 1 }
        count += 1
        sum += time
    }
}

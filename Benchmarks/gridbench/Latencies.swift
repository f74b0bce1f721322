/// The distribution of some measured times.
struct Latencies {
    private let ascending: [Duration]

    /// Sorts the times.
    ///
    /// - Precondition: there is a time.
    init(_ times: [Duration]) {
        precondition(!times.isEmpty, "no time was measured")
        ascending = times.sorted()
    }

    /// The time that `percentile` in a hundred stay below.
    func microseconds(atPercentile percentile: Int) -> Double {
        ascending[min(ascending.count * percentile / 100, ascending.count - 1)].inSeconds * 1e6
    }
}

/// How long the commands of one ``CommandFamily`` took, and why they failed; the counts never fall.
package struct FamilyCounts: Hashable, Sendable {
    /// The upper bounds of all buckets but the last.
    package static let boundsInMicroseconds: [UInt64] = [
        100, 250, 500, 1_000, 2_500, 5_000, 10_000, 25_000, 50_000, 100_000, 250_000, 500_000, 1_000_000,
        2_500_000,
    ]

    /// The number of calls in each bucket; the counts are not cumulative.
    package private(set) var callCounts = [UInt64](repeating: 0, count: boundsInMicroseconds.count + 1)
    private var nanoseconds: UInt128 = 0
    package private(set) var errorCounts: [ErrorCause: UInt64] = [:]

    package init() {}

    /// The time of all calls.
    package var duration: Duration { .nanoseconds(1) * nanoseconds }

    package mutating func addCalls(_ count: UInt64, ofNanoseconds nanoseconds: UInt64) {
        let bounds = Self.boundsInMicroseconds
        callCounts[bounds.firstIndex { nanoseconds <= $0 * 1_000 } ?? bounds.count] += count
        self.nanoseconds += UInt128(nanoseconds) * UInt128(count)
    }

    package mutating func addError(_ cause: ErrorCause) { errorCounts[cause, default: 0] += 1 }

    package mutating func add(_ other: FamilyCounts) {
        for index in callCounts.indices { callCounts[index] += other.callCounts[index] }
        nanoseconds += other.nanoseconds
        errorCounts.merge(other.errorCounts, uniquingKeysWith: +)
    }
}

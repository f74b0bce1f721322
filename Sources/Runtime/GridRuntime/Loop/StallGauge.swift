import GridCollections
import GridDeterminism

/// Tracks the longest recent time for which the thread of a loop did not return to its sockets and timers.
final class StallGauge: Sendable {
    private struct Period: Sendable {
        var endsAt = Instant.zero
        var longest = Duration.zero
    }

    /// A stall is reported for one to two periods of this length.
    private static let periodLength = Duration.seconds(60)
    /// Shorter iterations are normal, and are ignored without taking the lock.
    private static let shortestNanoseconds: UInt64 = 250_000

    private let periods = Locked((former: Period(), latest: Period()))

    @inline(__always)
    func noteIteration(from start: Instant, to end: Instant) {
        guard end.nanoseconds >= start.nanoseconds + Self.shortestNanoseconds else { return }
        periods.withLock { periods in
            if periods.latest.endsAt <= end {
                periods = (periods.latest, Period(endsAt: end + Self.periodLength))
            }
            periods.latest.longest = max(periods.latest.longest, end.elapsed(since: start))
        }
    }

    func longest(at now: Instant) -> Duration {
        periods.withLock { [$0.former, $0.latest] }.filter { now < $0.endsAt + Self.periodLength }.map(
            \.longest
        )
        .max() ?? .zero
    }
}

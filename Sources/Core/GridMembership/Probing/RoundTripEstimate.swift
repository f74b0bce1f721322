import GridDeterminism

/// How long a member takes to answer: a moving average and the deviation from it.
///
/// Source: Jacobson, Karels, "Congestion Avoidance and Control" (1988), appendix A, with the gains of RFC 6298.
package struct RoundTripEstimate: Hashable, Sendable {
    /// In nanoseconds; 0 before the first measurement.
    private var average: UInt64 = 0
    private var deviation: UInt64 = 0
    /// The last three measurements in microseconds, the latest first; 0 for none.
    private var latest = SIMD3<UInt32>()
    /// The latest ping that was not answered: its number, and when it was last sent.
    private var pending: Pending?

    private struct Pending: Hashable, Sendable {
        let sequence: UInt32
        let sentAt: Instant
    }

    package init() {}

    package var isKnown: Bool { average > 0 }

    /// The round trip of the network alone, without queues and pauses: the shortest of the last three.
    ///
    /// `nil` before the second measurement, because the first may include the handshake of a connection.
    package var path: Duration? {
        latest.y == 0 ? nil : .microseconds(min(latest.x, latest.y, latest.z == 0 ? .max : latest.z))
    }

    package mutating func add(_ measured: Duration) {
        let measured = max(1, min(measured.wholeNanoseconds, 1 << 48))
        latest = SIMD3(UInt32(clamping: measured / 1_000 + 1), latest.x, latest.y)
        guard isKnown else {
            average = measured
            deviation = measured / 2
            return
        }
        let difference = measured > average ? measured - average : average - measured
        deviation = (3 * deviation + difference) / 4
        average = max(1, (7 * average + measured) / 8)
    }

    /// Notes that the member was sent a ping, or the same one again.
    mutating func sentPing(_ sequence: UInt32, at now: Instant) {
        pending = Pending(sequence: sequence, sentAt: now)
    }

    /// Records the answer to the latest ping, even if its probe has ended; returns a lower bound of the round trip.
    ///
    /// A repeated ping has the same sequence number, so the time counts from the last one sent. A lost ping thus does not make the
    /// member seem slow, and the timeout of a slow member soon grows enough for it to answer the first ping. An answer that takes
    /// longer than `limit` is ignored, because it does not predict the next one.
    mutating func answered(
        _ sequence: UInt32, within limit: Duration, at now: Instant
    ) -> Duration? {
        guard let ping = pending, ping.sequence == sequence else { return nil }
        pending = nil
        let elapsed = now.elapsed(since: ping.sentAt)
        guard elapsed <= limit else { return nil }
        add(elapsed)
        return elapsed
    }

    /// The time within which almost every answer arrives: the average plus four deviations.
    package var bound: Duration { .nanoseconds(Int64(average + 4 * deviation)) }
}

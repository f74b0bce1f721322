import GridDeterminism

/// When the next round of a ``VisibilityBarrier`` may begin.
///
/// A round costs every member a request and an answer, however many notices it serves. So the pause between rounds grows with
/// the members, which bounds their CPU cost at any cluster size; a few rounds after a quiet time need none.
struct RoundPace: Sendable {
    /// How much a delay of a notice matters.
    enum Urgency: Int, CaseIterable, Sendable {
        /// A caller waits for it.
        case blocking
        /// Subscribers get it later, but its publisher goes on.
        case subscribed
        /// Its recipients had no subscriber when they last answered.
        case unsubscribed

        /// The least average time between rounds.
        fileprivate func interval(asking memberCount: Int) -> Duration {
            switch self {
            case .blocking: .microseconds(250) * memberCount
            case .subscribed: .microseconds(min(max(125 * memberCount, 250), 1_400)) * memberCount
            case .unsubscribed: .milliseconds(max(100, memberCount))
            }
        }
    }

    /// How many rounds may follow each other without the interval.
    private static let burstCount = 4

    /// One for each urgency.
    private var nextAt = Urgency.allCases.map { _ in Instant.zero }

    func nextRoundAt(for urgency: Urgency) -> Instant { nextAt[urgency.rawValue] }

    mutating func noteRound(asking memberCount: Int, at now: Instant) {
        for urgency in Urgency.allCases {
            let (interval, due) = (urgency.interval(asking: memberCount), nextAt[urgency.rawValue])
            let credit = min(
                now.elapsed(since: due), interval * (urgency == .unsubscribed ? 0 : Self.burstCount))
            nextAt[urgency.rawValue] =
                Instant(nanoseconds: now.nanoseconds - credit.wholeNanoseconds) + interval
        }
    }

    mutating func pause(until end: Instant) { nextAt = nextAt.map { max($0, end) } }
}

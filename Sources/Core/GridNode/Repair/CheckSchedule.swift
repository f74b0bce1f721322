import GridDeterminism
import GridIdentity
import GridReplication

/// Decides which peers get an anti-entropy check in each round.
///
/// Of two members the one with the lesser identity asks, and the other one only when it knows of gaps or missed changes. In a large cluster a member does not ask everybody in each
/// round, so the work for a round does not grow with the cluster.
struct CheckSchedule: Sendable {
    /// How many members are asked in one round.
    static let membersAtOnce = 16
    /// The delay of the first round after a placement change, which lets writes in flight arrive.
    private static let delayAfterChange = Duration.seconds(1)

    /// The time between rounds; `nil` disables checks.
    private let interval: Duration?
    /// When the next round begins, or `nil` while there is nobody to ask.
    private(set) var nextRoundAt: Instant?
    private var askedCount = 0

    init(interval: Duration?) {
        self.interval = interval
    }

    /// Schedules an early round, because a placement change may have caused differences.
    mutating func ownershipChanged(at now: Instant) {
        nextRoundAt = interval.map { now + min(Self.delayAfterChange, $0) }
    }

    /// Begins a round if one is due; returns the outboxes of the members to be asked.
    mutating func takeDue(at now: Instant, from outboxes: [Outbox], local: NodeID) -> [Outbox] {
        guard let interval, let due = nextRoundAt, due <= now else { return [] }
        let candidates = outboxes.filter { local < $0.peer || $0.needsCheck }
        nextRoundAt = outboxes.isEmpty ? nil : now + interval
        guard !candidates.isEmpty else { return [] }
        let first = askedCount % candidates.count
        askedCount = first + min(Self.membersAtOnce, candidates.count)
        return (first..<askedCount).map { candidates[$0 % candidates.count] }
    }
}

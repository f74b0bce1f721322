import GridDeterminism
import GridIdentity
import GridPlacement
import GridReplication

/// Ends the wait for a handoff as soon as every other member says that it has sent all that it has.
///
/// Without it members that start together, with nothing to hand over, wait until nobody has sent anything for long. That wait
/// remains for large clusters, where all would ask all, and beside members that do not answer.
struct HandoffPoll: Sendable {
    private static let maximumMemberCount = 64
    /// How long a placement has to stand before anybody is asked.
    private static let delay = Duration.milliseconds(500)
    private static let interval = Duration.milliseconds(250)

    /// When to ask next.
    private(set) var dueAt = Instant.distantFuture

    private let ownership: Ownership
    /// For each member what had been put into its outbox when the slots were handed over.
    private let marks: [UInt64?]
    private var unconfirmed: [UInt16]

    /// Begins after the handoffs for `ownership` have been put into its outboxes.
    init(_ ownership: Ownership, at now: Instant) {
        self.ownership = ownership
        let isSmall = ownership.table.members.count <= Self.maximumMemberCount
        marks = isSmall ? ownership.outboxes.map { $0?.mark } : []
        unconfirmed = isSmall ? ownership.others : []
        if !unconfirmed.isEmpty { dueAt = now + Self.delay }
    }

    /// Where to ask, if it is time.
    mutating func takeDue(at now: Instant) -> [NodeAddress] {
        guard dueAt <= now else { return [] }
        dueAt = now + Self.interval
        return unconfirmed.map { ownership.addresses[Int($0)] }
    }

    mutating func stop() { (dueAt, unconfirmed) = (.distantFuture, []) }

    /// Whether a member has confirmed everything that this node had for it under that placement.
    func isDelivered(to member: NodeID, placedAs placement: UInt64) -> Bool {
        guard placement == ownership.table.fingerprint,
            let index = ownership.table.index(of: member).map(Int.init),
            index < marks.count, let mark = marks[index]
        else { return false }
        return ownership.outboxes[index]?.hasDelivered(before: mark) ?? false
    }

    /// A member has said so of this node; returns whether it was the last one.
    mutating func noteDelivery(by member: NodeID, placedAs placement: UInt64) -> Bool {
        guard placement == ownership.table.fingerprint, let index = ownership.table.index(of: member),
            let position = unconfirmed.firstIndex(of: index)
        else { return false }
        unconfirmed.remove(at: position)
        if unconfirmed.isEmpty { stop() }
        return unconfirmed.isEmpty
    }
}

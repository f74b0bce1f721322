import GridDeterminism
import GridIdentity
import GridPlacement
import GridReplication

/// Finds out which members have sent all that they have for this node.
///
/// The wait for a handoff ends as soon as all members have confirmed that, unless one of them misses a member. Otherwise it ends
/// after a long silence, but not for the slots of a member that has yet to confirm, because a bad link can carry probes but no
/// handoff.
struct HandoffPoll: Sendable {
    /// How many members are asked at once; in a larger cluster they take turns.
    private static let membersAtOnce = 64
    /// How long a placement has to stand before anybody is asked.
    private static let delay = Duration.milliseconds(500)
    private static let interval = Duration.milliseconds(250)

    /// When to ask next.
    private(set) var dueAt = Instant.distantFuture

    private let ownership: Ownership
    /// For each member, the mark of its outbox just after the handoffs were queued.
    private let marks: [UInt64?]
    /// The members that have yet to confirm their delivery at a time when no member was missing.
    private var unconfirmed: [UInt16]
    /// For each member, whether it has yet to confirm its delivery.
    private var isAwaited: [Bool]

    /// Begins after the handoffs for `ownership` have been put into its outboxes.
    init(_ ownership: Ownership, at now: Instant) {
        self.ownership = ownership
        marks = ownership.outboxes.map { $0?.mark }
        isAwaited = ownership.outboxes.map { $0 != nil }
        unconfirmed = ownership.others
        if !unconfirmed.isEmpty { dueAt = now + Self.delay }
    }

    /// The addresses of the members to ask now; empty if the next question is not due.
    mutating func takeDue(at now: Instant) -> [NodeAddress] {
        guard dueAt <= now else { return [] }
        dueAt = now + Self.interval
        let asked = unconfirmed.prefix(Self.membersAtOnce)
        unconfirmed = Array(unconfirmed.dropFirst(asked.count) + asked)
        return asked.map { ownership.addresses[Int($0)] }
    }

    mutating func stop() { (dueAt, unconfirmed) = (.distantFuture, []) }

    func awaits(_ member: UInt16) -> Bool { isAwaited[Int(member)] }

    /// This node may have missed changes: what members have said no longer counts, and they cannot end the wait early.
    mutating func awaitAgain() {
        stop()
        isAwaited = ownership.outboxes.map { $0 != nil }
    }

    /// Whether a member has confirmed everything that this node had for it under that placement.
    func isDelivered(to member: NodeID, placedAs placement: UInt64) -> Bool {
        guard placement == ownership.table.fingerprint,
            let index = ownership.table.index(of: member).map(Int.init), let mark = marks[index]
        else { return false }
        return ownership.outboxes[index]?.hasDelivered(before: mark) ?? false
    }

    /// Notes that a member has delivered everything to this node; returns whether all members have now done so.
    ///
    /// A confirmation counts towards that only if it `isFinal`, which means that neither side misses a member.
    mutating func noteDelivery(by member: NodeID, placedAs placement: UInt64, isFinal: Bool = true) -> Bool {
        guard placement == ownership.table.fingerprint, let index = ownership.table.index(of: member) else {
            return false
        }
        isAwaited[Int(index)] = false
        guard isFinal, let position = unconfirmed.firstIndex(of: index) else { return false }
        unconfirmed.remove(at: position)
        if unconfirmed.isEmpty { stop() }
        return unconfirmed.isEmpty
    }
}

import GridDeterminism
import GridIdentity
import GridPlacement
import GridReplication

/// Finds out which members have sent all that they have for this node.
///
/// The wait for a handoff ends as soon as all have, unless somebody misses a member. Otherwise it ends when nothing has come for long,
/// but not for the slots of a member that has yet to say so: its link may be too bad for a handoff, and good enough for a sign of life.
struct HandoffPoll: Sendable {
    /// In a larger cluster the members take turns.
    private static let membersAtOnce = 64
    /// How long a placement has to stand before anybody is asked.
    private static let delay = Duration.milliseconds(500)
    private static let interval = Duration.milliseconds(250)

    /// When to ask next.
    private(set) var dueAt = Instant.distantFuture

    private let ownership: Ownership
    /// For each member what had been put into its outbox when the slots were handed over.
    private let marks: [UInt64?]
    /// The members that have not said so while they knew everybody.
    private var unconfirmed: [UInt16]
    /// For each member whether it could say so in any case, and has not.
    private var isAwaited: [Bool]

    /// Begins after the handoffs for `ownership` have been put into its outboxes.
    init(_ ownership: Ownership, at now: Instant) {
        self.ownership = ownership
        marks = ownership.outboxes.map { $0?.mark }
        isAwaited = Self.reporters(in: ownership)
        unconfirmed = ownership.others
        if !unconfirmed.isEmpty { dueAt = now + Self.delay }
    }

    /// Where to ask, if it is time.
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
        isAwaited = Self.reporters(in: ownership)
    }

    private static func reporters(in ownership: Ownership) -> [Bool] {
        zip(ownership.outboxes, ownership.capabilities).map { $0 != nil && $1.contains(.handoffReports) }
    }

    /// Whether a member has confirmed everything that this node had for it under that placement.
    func isDelivered(to member: NodeID, placedAs placement: UInt64) -> Bool {
        guard placement == ownership.table.fingerprint,
            let index = ownership.table.index(of: member).map(Int.init), let mark = marks[index]
        else { return false }
        return ownership.outboxes[index]?.hasDelivered(before: mark) ?? false
    }

    /// A member has said so of this node; returns whether it was the last one, and it `isFinal` for all: nobody misses a member.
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

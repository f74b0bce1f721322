import GridDeterminism
package import GridIdentity
import GridReplication

/// The progress of a graceful leave: the node hands off its slots while it serves clients, and then announces its departure.
///
///     gathering notices ──► handing off ──► refusing clients ──► resigned as primary ──► delivering ──► announced
struct Departure: Sendable {
    /// What the node has to do.
    enum Step: Hashable, Sendable {
        /// To tell all members that a handoff is under way.
        case giveNotice
        /// To place the slots on the members that stay.
        case beginHandoff
        case refuseRequests
        case resign
        case announce(unfinished: [UnfinishedHandoff])
    }

    private enum Phase: Hashable, Sendable {
        case gathering(until: Instant)
        case handingOff
        case refusing(since: Instant)
        case resigned(since: Instant)
        case delivering
        case announced
    }

    /// How often the node checks whether everything is handed off.
    private static let interval = Duration.milliseconds(5)
    /// How often it gives notice.
    static let noticeInterval = Duration.milliseconds(500)
    /// How long it waits for the notices of members that leave with it: whatever it hands to them has to move again.
    private static let gatheringTime = Duration.milliseconds(50)
    /// How long the last client requests get to finish; a member that has heard of the departure no longer answers them.
    private static let answerTime = Duration.milliseconds(80)
    /// How long the last forwarded requests get to finish after the resignation; writes to this node's slots wait meanwhile.
    private static let resignationTime = Duration.milliseconds(20)

    /// When it announces its departure at the latest, unless its handoff makes progress before then.
    private(set) var timesOutAt: Instant
    /// Whether the node returns at once under its name.
    let isRestart: Bool
    private let timeout: Duration
    /// The latest time to which progress of the handoff can move ``timesOutAt``.
    private let latestEnd: Instant
    private var progress: UInt64 = 0
    private var looksAt: Instant
    private var noticeDueAt = Instant.zero
    private var phase: Phase
    /// The ``GridReplication/DirectWrites/moment`` after the resignation.
    private var lastWrites: UInt64?
    /// What the outboxes have to deliver in this phase; what comes later does not count, or steady load would keep the node.
    private var marks: [(outbox: Outbox, mark: UInt64)]?

    /// The `timeout` restarts whenever the handoff makes progress, but the leave ends within the `limit`.
    init(at now: Instant, timeout: Duration, limit: Duration = .zero, isRestart: Bool = false) {
        self.timeout = timeout
        self.isRestart = isRestart
        timesOutAt = now + timeout
        latestEnd = now + max(timeout, limit)
        looksAt = now
        phase = .gathering(until: now + min(Self.gatheringTime, timeout / 8))
    }

    /// When it resigns at the latest; the last eighth is for delivering the writes that it has acknowledged as a primary.
    private var handoffEndsAt: Instant { end(before: min(timeout, max(timeout / 8, Self.answerTime))) }
    /// When it refuses client requests at the latest; the last quarter is for delivering the writes that it has accepted.
    private var servesUntil: Instant { end(before: timeout / 4) }

    private func end(before reserve: Duration) -> Instant {
        Instant(nanoseconds: timesOutAt.nanoseconds - reserve.wholeNanoseconds)
    }

    /// Whether the slots are placed without this node.
    var hasBegunHandoff: Bool { if case .gathering = phase { false } else { true } }

    /// Whether the others have been told.
    var isAnnounced: Bool { phase == .announced }

    /// When to look again, or `nil` when there is nothing left to do.
    var nextLookAt: Instant? { isAnnounced ? nil : looksAt }

    /// Returns what is to be done now; `nil` when that is to wait until ``nextLookAt``.
    ///
    /// `answeredBy`: until when overdue requests of users may still be under way. `closeLocks` is called when only locks keep the
    /// node from resigning, and tells whether they are all released.
    mutating func nextStep(
        sendingThrough outboxes: [Outbox], after writes: DirectWrites, answeredBy: Instant = .zero,
        at now: Instant,
        closeLocks: () -> Bool = { true }
    )
        -> Step?
    {
        looksAt = min(now + Self.interval, timesOutAt)
        let mayWait = !outboxes.isEmpty && now < timesOutAt
        if mayWait, !isAnnounced, noticeDueAt <= now {
            noticeDueAt = now + Self.noticeInterval
            return .giveNotice
        }
        switch phase {
        case .gathering(let end):
            guard !mayWait || end <= now else { return nil }
            phase = .handingOff
            return .beginHandoff
        case .handingOff:
            let latest = outboxes.reduce(0) { $0 + $1.handoffProgress }
            if exchange(&progress, with: latest) < latest { timesOutAt = min(now + timeout, latestEnd) }
            guard undelivered(of: outboxes).isEmpty || servesUntil <= now else { return nil }
            phase = .refusing(since: now)
            return .refuseRequests
        case .refusing(let since):
            // No other member is primary of these slots before the announcement, so this node stays primary while a handoff is
            // unfinished.
            let isHandedOff = undelivered(of: outboxes).isEmpty && answeredBy <= now || handoffEndsAt <= now
            guard !mayWait || since + Self.answerTime <= now && isHandedOff else { return nil }
            guard !mayWait || closeLocks() || now + Self.answerTime >= timesOutAt else { return nil }
            phase = .resigned(since: now)
            return .resign
        case .resigned(let since):
            // A thread may have been suspended between storing a write and queuing it, and will still acknowledge it.
            let moment = lastWrites ?? writes.moment
            lastWrites = moment
            let isQueued = writes.haveEnded(since: moment)
            guard !mayWait || isQueued && since + Self.resignationTime <= now else { return nil }
            (phase, marks) = (.delivering, nil)
            return nextStep(sendingThrough: outboxes, after: writes, at: now)
        case .delivering:
            let rest = undelivered(of: outboxes)
            // Writes to its slots wait meanwhile, so an overdue handoff is not waited for.
            let isDone = rest.allSatisfy { handoffEndsAt <= now && $0.hasDeliveredKeys(before: mark(of: $0)) }
            guard !mayWait || isDone else { return nil }
            phase = .announced
            let lacking = outboxes.filter { outbox in
                outbox.refusedSlotCount > 0 || rest.contains { $0 === outbox }
            }
            return .announce(unfinished: lacking.compactMap(UnfinishedHandoff.init))
        case .announced:
            return nil
        }
    }

    private mutating func undelivered(of outboxes: [Outbox]) -> [Outbox] {
        marks = marks ?? outboxes.map { ($0, $0.mark) }
        return outboxes.filter { !$0.hasDelivered(before: mark(of: $0)) }
    }

    private func mark(of outbox: Outbox) -> UInt64 {
        marks?.first { $0.outbox === outbox }?.mark ?? outbox.mark
    }
}

/// What a leaving node could not hand off to one owner, because time ran out, or the owner is gone or full.
package struct UnfinishedHandoff: Hashable, Sendable {
    package let owner: NodeID
    /// Changed keys that had yet to be confirmed.
    package let keyCount: Int
    /// Slots of which the owner was to get everything.
    package let slotCount: Int
    /// Slots of which the owner may have refused entries for lack of memory.
    package let refusedSlotCount: Int

    /// What the owner behind an outbox lacks; `nil` when it is nothing.
    init?(_ outbox: Outbox) {
        let missing = outbox.missing
        refusedSlotCount = outbox.refusedSlotCount
        guard missing.keyCount + missing.slotCount + refusedSlotCount > 0 else { return nil }
        owner = outbox.peer
        (keyCount, slotCount) = missing
    }
}

package import GridDeterminism
package import GridIdentity

/// One attempt to hear from a member: directly first, then through others.
///
///     awaitingDirectAnswer ──timeout or refused──▶ awaitingAnyAnswer ──timeout or nobody reaches it──▶ failed
///
/// Source: Das, Gupta, Motivala, "SWIM" (DSN 2002), section 3.1; the negative answers are from Dadgar, Phillips, Currey,
/// "Lifeguard" (2018), section IV-A.
package struct Probe: Hashable, Sendable {
    private enum Phase: Hashable, Sendable {
        case awaitingDirectAnswer
        case awaitingAnyAnswer
    }

    /// What to do when a deadline was reached.
    package enum DeadlineAction: Hashable, Sendable {
        case none
        /// Ask other members to try.
        case askOthers
        /// End the probe as failed, because neither this node nor a helper reached the target.
        case fail
    }

    /// The probed member, followed by its place in the table.
    package let target: NodeID
    package let place: Int
    /// The number by which answers are recognised.
    package let sequence: UInt32
    /// The timeout after which a helper sends a negative acknowledgement.
    package let nackTimeout: Duration
    /// How long the second phase lasts.
    private let indirectTimeout: Duration
    private var phase = Phase.awaitingDirectAnswer
    /// When ``reachedDeadline(at:)`` is due.
    package private(set) var deadline: Instant

    /// How many helpers were asked.
    package private(set) var helperCount = 0
    /// The places of the helpers that have sent a negative acknowledgement.
    private var silentHelpers: [Int] = []
    /// The number of negative acknowledgements.
    package var silentCount: Int { silentHelpers.count }
    /// The first of those helpers, which count as observers if the target is suspected.
    package private(set) var accusers = AccuserSet()

    /// Begins a probe that waits `directTimeout` for a direct answer, and then one to two times as long for the helpers.
    package init(
        of target: NodeID, at place: Int, sequence: UInt32, now: Instant, directTimeout: Duration,
        wholeTimeout: Duration
    ) {
        self.target = target
        self.place = place
        self.sequence = sequence
        indirectTimeout = max(directTimeout, min(directTimeout * 2, wholeTimeout - directTimeout))
        nackTimeout = min(directTimeout, indirectTimeout * 3 / 4)
        deadline = now + directTimeout
    }

    /// How many expected replies did not arrive: each helper owes at least a negative acknowledgement.
    var missedCount: Int { helperCount == 0 ? 1 : helperCount - silentCount }

    /// Whether the probe is still in its first phase, before helpers are asked.
    package var isDirect: Bool { phase == .awaitingDirectAnswer }

    /// Moves on when the deadline has passed.
    ///
    /// The second phase has its full length even when the call comes late: a driver that stalled may not have
    /// read the answers yet.
    package mutating func reachedDeadline(at now: Instant) -> DeadlineAction {
        guard now >= deadline else { return .none }
        switch phase {
        case .awaitingDirectAnswer:
            phase = .awaitingAnyAnswer
            deadline = now + indirectTimeout
            return .askOthers
        case .awaitingAnyAnswer:
            return .fail
        }
    }

    /// Ends the direct phase at once, because the connection is lost and no direct answer can arrive.
    package mutating func wasRefused(at now: Instant) {
        if phase == .awaitingDirectAnswer { deadline = now }
    }

    package mutating func asked(_ helperCount: Int) { self.helperCount += helperCount }

    /// Records a negative acknowledgement from the helper at the place `helper`; the probe fails once every helper has sent one.
    package mutating func heardOfSilence(from helper: Int, wasRefused: Bool, at now: Instant) {
        guard !silentHelpers.contains(helper) else { return }
        silentHelpers.append(helper)
        accusers.insert(helper, wasRefused: wasRefused)
        if silentCount >= helperCount { deadline = min(deadline, now) }
    }

    /// Extends the deadline, because this node has stalled.
    package mutating func postpone(by duration: Duration) { deadline = deadline + duration }
}

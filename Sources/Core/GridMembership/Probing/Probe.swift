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
        /// Give up: nobody heard from the target.
        case fail
    }

    /// Who is probed, and at which place it is known.
    package let target: NodeID
    package let place: Int
    /// The number by which answers are recognised.
    package let sequence: UInt32
    /// How long others may try before they say that they do not reach the target either.
    package let patience: Duration
    /// How long the second phase lasts.
    private let indirectTimeout: Duration
    private var phase = Phase.awaitingDirectAnswer
    /// When ``reachedDeadline(at:)`` is due.
    package private(set) var deadline: Instant

    /// How many others were asked.
    package private(set) var helperCount = 0
    /// Those who said that they do not reach the target either.
    private var silentHelpers: [Int] = []
    /// How many those are.
    package var silentCount: Int { silentHelpers.count }
    /// As many of them as are named when the target is suspected.
    package private(set) var accusers = AccuserSet()

    /// Begins an attempt that waits for `directTimeout`, and then for as long again up to twice that.
    package init(
        of target: NodeID, at place: Int, sequence: UInt32, now: Instant, directTimeout: Duration,
        wholeTimeout: Duration
    ) {
        self.target = target
        self.place = place
        self.sequence = sequence
        indirectTimeout = max(directTimeout, min(directTimeout * 2, wholeTimeout - directTimeout))
        patience = min(directTimeout, indirectTimeout * 3 / 4)
        deadline = now + directTimeout
    }

    /// How many answers this node should have heard: who was asked at least says that the target is silent.
    var missedCount: Int { helperCount == 0 ? 1 : helperCount - silentCount }

    /// Whether an answer is still the target's own.
    package var isDirect: Bool { phase == .awaitingDirectAnswer }

    /// Moves on when the deadline has passed.
    ///
    /// The second phase has its full length even when the call comes late: a driver that was held up may not have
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

    /// No direct answer can come any more.
    package mutating func wasRefused(at now: Instant) {
        if phase == .awaitingDirectAnswer { deadline = now }
    }

    package mutating func asked(_ helperCount: Int) { self.helperCount += helperCount }

    /// One of those who were asked does not reach the target either; when none does, waiting is over.
    ///
    /// `helper`: where that one is known.
    package mutating func heardOfSilence(from helper: Int, wasRefused: Bool, at now: Instant) {
        guard !silentHelpers.contains(helper) else { return }
        silentHelpers.append(helper)
        accusers.insert(helper, wasRefused: wasRefused)
        if silentCount >= helperCount { deadline = min(deadline, now) }
    }

    /// Gives the answers more time, because this node was held up.
    package mutating func postpone(by duration: Duration) { deadline = deadline + duration }
}

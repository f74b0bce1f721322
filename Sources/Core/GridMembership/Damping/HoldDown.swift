import GridDeterminism

/// Flap damping: decides whether this node rejoins at once after it was declared dead, or is held down first.
///
/// After a single long pause the node rejoins at once. But if its network works in one direction only, it misses most replies,
/// or it is declared dead repeatedly, it would soon fail again, and each failure moves slots. Such a node is held down until
/// its own probes have succeeded for a period that doubles each time. A partition is no node's fault: two sides that declared
/// each other dead rejoin at once, however often it happens. But a single node that is repeatedly isolated has a bad link.
///
/// The node decides this about itself and the other members accept its decision, so their views stay the same.
struct HoldDown: Sendable {
    /// The node stops refuting after this many suspicions within ``refutationWindow``, counting only those with several observers.
    private static let maximumRefutationCount = 6
    private static let refutationWindow = Duration.seconds(30)
    /// Suspicions within this time count as one, because connections resume one by one after an outage.
    private static let recoveryTime = Duration.milliseconds(1_500)
    /// How many deaths, each within ``deathMemory`` of the previous return, are allowed without a hold-down.
    private static let forgivenDeathCount = 2
    private static let deathMemory = Duration.seconds(600)

    /// The time within which a refutation should have reached every member.
    private static let spreadingTime = Duration.seconds(3)
    /// How many outdated reports of this node's death show that its messages do not reach the other members.
    private static let oldVerdictLimit = 3

    private let shortest: Duration
    private let longest: Duration
    private var refutations: [Instant] = []
    /// The highest incarnation in which this node is known to have been declared dead.
    private var latestDeadIncarnation: UInt64?
    /// When the node last died or came back.
    private var lastTurnAt: Instant?
    private var deathCount = 0
    private var contradictedAt = Instant.zero
    private var oldVerdictCount = 0
    private var answeredAt = Instant.zero
    /// The length of the current or most recent hold-down.
    private var pause: Duration?
    /// When the node comes back if its probes are answered; `nil` when it is not held down.
    private(set) var endsAt: Instant?

    init(shortest: Duration, longest: Duration) {
        self.shortest = shortest
        self.longest = longest
    }

    /// Counts a refutation of a suspicion that has several observers; returns `false` if the node has used up its refutations.
    mutating func mayRefute(at now: Instant) -> Bool {
        refutations.removeAll { now.elapsed(since: $0) > Self.refutationWindow }
        if let last = refutations.last, now.elapsed(since: last) < Self.recoveryTime { return true }
        guard refutations.count < Self.maximumRefutationCount else { return false }
        refutations.append(now)
        return true
    }

    /// Records that this node was declared dead in `incarnation`; returns whether it may rejoin at once.
    ///
    /// Each incarnation counts once, however often or late it is reported. `isDeaf`: this node's network works in one direction only.
    /// `isStruggling`: this node misses many replies. `isPartition`: this node had declared the other members dead too.
    mutating func hearOfDeath(
        of incarnation: UInt64, isDeaf: Bool, isStruggling: Bool, isPartition: Bool, at now: Instant
    ) -> Bool {
        let isNew = latestDeadIncarnation.map { $0 < incarnation } ?? true
        latestDeadIncarnation = max(latestDeadIncarnation ?? 0, incarnation)
        guard isDeaf || (isNew && (isStruggling || !isPartition)) else { return true }
        return begin(isUnwell: isDeaf || isStruggling, at: now)
    }

    /// Counts a death and starts a hold-down if one is needed; returns whether the node may rejoin at once.
    private mutating func begin(isUnwell: Bool, at now: Instant) -> Bool {
        if let lastTurnAt, now.elapsed(since: lastTurnAt) > Self.deathMemory {
            deathCount = 0
            pause = nil
        }
        lastTurnAt = now
        deathCount += 1
        let isUnwell = isUnwell || refutations.count >= Self.maximumRefutationCount
        guard isUnwell || deathCount > Self.forgivenDeathCount else { return true }
        let pause = self.pause.map { min($0 * 2, longest) } ?? shortest
        self.pause = pause
        endsAt = now + pause
        return false
    }

    /// Restarts a running hold-down, because a probe of this node has missed replies.
    mutating func probeFailed(at now: Instant) {
        if endsAt != nil, let pause { endsAt = now + pause }
    }

    /// Ends the hold-down; further reports that this node is dead in `incarnation` do not count as a new death.
    mutating func end(as incarnation: UInt64, at now: Instant) {
        latestDeadIncarnation = max(latestDeadIncarnation ?? 0, incarnation)
        endsAt = nil
        lastTurnAt = now
        refutations.removeAll()
        contradicted(at: now)
    }

    // MARK: Whether the node is heard

    /// Records that this node has refuted a claim about itself.
    mutating func contradicted(at now: Instant) {
        contradictedAt = now
        oldVerdictCount = 0
    }

    /// Records that a peer has answered a ping, which proves that this node's messages arrive.
    mutating func wasAnswered(at now: Instant) {
        answeredAt = now
        oldVerdictCount = 0
    }

    /// Extends the hold-down if no ping of this node was answered within `duration`, because the node must be healthy when it ends.
    mutating func requireAnswer(within duration: Duration, at now: Instant) {
        if endsAt != nil, now.elapsed(since: answeredAt) > duration { endsAt = now + duration }
    }

    /// Counts a report that this node is dead in an incarnation that it has refuted; returns `true` if that starts a hold-down.
    ///
    /// Repeated reports show that the node's messages are lost. While its pings are answered, they are only stale gossip.
    mutating func heardOldVerdict(at now: Instant) -> Bool {
        guard now.elapsed(since: contradictedAt) >= Self.spreadingTime,
            now.elapsed(since: answeredAt) >= Self.spreadingTime
        else { return false }
        oldVerdictCount += 1
        guard oldVerdictCount >= Self.oldVerdictLimit else { return false }
        _ = begin(isUnwell: true, at: now)
        return true
    }
}

import GridDeterminism

/// How a node comes back that others gave up: at once, unless it keeps failing.
///
/// One long pause is forgiven at once. But a node that hears and is not heard, or the other way round, that misses most
/// answers itself, or that dies again and again, would come back only to fail: every time slots change owners, at
/// everybody else's cost. Such a node stays away until all its own probes have been answered for a while, longer each
/// time. After a partition nobody is to blame: two sides that gave each other up come back to each other at once, however
/// often it happens. But who alone is cut off from all others again and again has a bad link.
///
/// The node decides this about itself. So all others believe the same about it, as they do about everything else that
/// only the node can say.
struct HoldDown: Sendable {
    /// So many suspicions within ``refutationWindow``, each confirmed by several members, and the node stops contradicting.
    private static let maximumRefutationCount = 6
    private static let refutationWindow = Duration.seconds(30)
    /// Suspicions that follow each other so closely come of one outage, after which connections resume one by one.
    private static let recoveryTime = Duration.milliseconds(1_500)
    /// So many deaths are forgiven at once, each within ``deathMemory`` of the last return.
    private static let forgivenDeathCount = 2
    private static let deathMemory = Duration.seconds(600)

    /// By when everybody must have heard a contradiction.
    private static let spreadingTime = Duration.seconds(3)
    /// How many verdicts that should be out of date show that the node is not heard.
    private static let oldVerdictLimit = 3

    private let shortest: Duration
    private let longest: Duration
    private var refutations: [Instant] = []
    /// The latest of the node's incarnations that others are known to have given up.
    private var latestDeadIncarnation: UInt64?
    /// When the node last died or came back.
    private var lastTurnAt: Instant?
    private var deathCount = 0
    private var contradictedAt = Instant.zero
    private var oldVerdictCount = 0
    private var answeredAt = Instant.zero
    /// How long the node has to be well, if it is held down.
    private var pause: Duration?
    /// When the node comes back if its probes are answered; `nil` when it is not held down.
    private(set) var endsAt: Instant?

    init(shortest: Duration, longest: Duration) {
        self.shortest = shortest
        self.longest = longest
    }

    /// Whether the node may contradict one more suspicion that several members share.
    mutating func mayRefute(at now: Instant) -> Bool {
        refutations.removeAll { now.elapsed(since: $0) > Self.refutationWindow }
        if let last = refutations.last, now.elapsed(since: last) < Self.recoveryTime { return true }
        guard refutations.count < Self.maximumRefutationCount else { return false }
        refutations.append(now)
        return true
    }

    /// Others gave the node up as it was in `incarnation`; returns whether it may come back at once.
    ///
    /// Each incarnation counts once, however often and late the node hears of it. `isDeaf`: whether its way in or out is
    /// known to be broken. `isStruggling`: whether it misses answers itself. `isPartition`: whether it gave up the others, too.
    mutating func hearOfDeath(
        of incarnation: UInt64, isDeaf: Bool, isStruggling: Bool, isPartition: Bool, at now: Instant
    ) -> Bool {
        let isNews = latestDeadIncarnation.map { $0 < incarnation } ?? true
        latestDeadIncarnation = max(latestDeadIncarnation ?? 0, incarnation)
        guard isDeaf || (isNews && (isStruggling || !isPartition)) else { return true }
        return begin(isUnwell: isDeaf || isStruggling, at: now)
    }

    /// Returns whether the node may come back at once.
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

    /// A probe of this node was not answered by anybody: the time begins anew.
    mutating func probeFailed(at now: Instant) {
        if endsAt != nil, let pause { endsAt = now + pause }
    }

    /// The node comes back; it was dead as `incarnation`, and others may still say so.
    mutating func end(as incarnation: UInt64, at now: Instant) {
        latestDeadIncarnation = max(latestDeadIncarnation ?? 0, incarnation)
        endsAt = nil
        lastTurnAt = now
        refutations.removeAll()
        contradicted(at: now)
    }

    // MARK: Whether the node is heard

    /// The node has contradicted what others say about it.
    mutating func contradicted(at now: Instant) {
        contradictedAt = now
        oldVerdictCount = 0
    }

    /// Somebody has answered the node, so it is heard.
    mutating func wasAnswered(at now: Instant) {
        answeredAt = now
        oldVerdictCount = 0
    }

    /// Puts off the return when the node was not answered within `duration`: it must be well at the end, too.
    mutating func requireAnswer(within duration: Duration, at now: Instant) {
        if endsAt != nil, now.elapsed(since: answeredAt) > duration { endsAt = now + duration }
    }

    /// Others still give the node up although it has contradicted them; returns whether it has to conclude that it is not
    /// heard, and stays away from now on.
    ///
    /// Who is answered is heard, and what it hears is old news.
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

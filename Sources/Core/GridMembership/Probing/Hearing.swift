import GridDeterminism

/// When this node heard others and when it could not: what tells its own faults from theirs.
struct Hearing {
    /// For how long after an interruption it explains what goes wrong.
    static let forgivenessTime = Duration.seconds(60)

    private let probeInterval: Duration
    /// When any member was heard for the first time.
    private(set) var firstHeardAt: Instant?
    private var lastHeardAt = Instant.zero
    /// When somebody was last heard after nobody had been for a while.
    private var lastSilenceEndedAt: Instant?
    private var lastReunionAt: Instant?
    private var lastStallAt: Instant?
    private var lastLongStallAt: Instant?

    init(probeInterval: Duration) { self.probeInterval = probeInterval }

    /// Notes that a member is heard; returns for how long the node was cut off before, if it was.
    mutating func heardSomebody(at now: Instant) -> Duration? {
        let endedSilence = isCutOff(at: now) ? silence(at: now) : nil
        if endedSilence != nil, firstHeardAt != nil { lastSilenceEndedAt = now }
        firstHeardAt = firstHeardAt ?? now
        lastHeardAt = now
        return endedSilence
    }

    /// A member turned out to run that this node had given up, and not because it was cut off.
    mutating func reunited(at now: Instant) { lastReunionAt = now }

    /// The node was held up; if that `isLong`, others, or this node, could give somebody up meanwhile.
    mutating func stalled(isLong: Bool, at now: Instant) {
        lastStallAt = now
        if isLong { lastLongStallAt = now }
    }

    /// For how long nobody has been heard.
    func silence(at now: Instant) -> Duration { now.elapsed(since: lastHeardAt) }

    /// Whether the node has heard nobody for so long that it is the one to blame.
    func isCutOff(at now: Instant) -> Bool { silence(at: now) > probeInterval * 2 }

    /// Whether the node was held up just now: then it knows why others did not hear it.
    func wasHeldUp(at now: Instant) -> Bool { age(of: lastStallAt, at: now) < probeInterval * 2 }

    /// Whether the node was held up for long, or cut off, within ``forgivenessTime``.
    func wasInterrupted(at now: Instant) -> Bool {
        min(age(of: lastLongStallAt, at: now), age(of: lastSilenceEndedAt, at: now)) <= Self.forgivenessTime
    }

    /// Whether a partition seems to have healed just now: members speak that this node had given up.
    ///
    /// Who was held up itself has given them up by mistake.
    func isReunited(at now: Instant) -> Bool {
        age(of: lastReunionAt, at: now) < .seconds(10)
            && age(of: lastLongStallAt, at: now) > Self.forgivenessTime
    }

    /// What has never happened is older than everything.
    private func age(of event: Instant?, at now: Instant) -> Duration {
        event.map(now.elapsed) ?? .seconds(Int64.max)
    }
}

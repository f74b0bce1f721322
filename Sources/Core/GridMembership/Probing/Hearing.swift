import GridDeterminism

/// Records when this node received messages, stalled or was cut off, to distinguish its own faults from those of other members.
struct Hearing {
    /// For how long after a stall or isolation this node attributes failures to that interruption.
    static let forgivenessTime = Duration.seconds(60)

    private let probeInterval: Duration
    /// When any member was heard for the first time.
    private(set) var firstHeardAt: Instant?
    private var lastHeardAt = Instant.zero
    /// When this node last received a message after having been cut off.
    private var lastSilenceEndedAt: Instant?
    private var lastReunionAt: Instant?
    private var lastStallAt: Instant?
    private var lastLongStallAt: Instant?

    init(probeInterval: Duration) { self.probeInterval = probeInterval }

    /// Records a message from any member; returns the length of the preceding silence if this node was cut off.
    mutating func heardSomebody(at now: Instant) -> Duration? {
        let endedSilence = isCutOff(at: now) ? silence(at: now) : nil
        if endedSilence != nil, firstHeardAt != nil { lastSilenceEndedAt = now }
        firstHeardAt = firstHeardAt ?? now
        lastHeardAt = now
        return endedSilence
    }

    /// Records that a dead member has turned out to be running, unless this node had declared it dead while cut off.
    mutating func reunited(at now: Instant) { lastReunionAt = now }

    /// Records a stall of this node; `isLong` means that it lasted long enough for a suspicion to time out.
    mutating func stalled(isLong: Bool, at now: Instant) {
        lastStallAt = now
        if isLong { lastLongStallAt = now }
    }

    /// The time since this node last received a message from any member.
    func silence(at now: Instant) -> Duration { now.elapsed(since: lastHeardAt) }

    /// Whether this node has received nothing for so long that its own connectivity is the likely fault.
    func isCutOff(at now: Instant) -> Bool { silence(at: now) > probeInterval * 2 }

    /// Whether this node stalled just now, which explains why other members did not hear from it.
    func wasHeldUp(at now: Instant) -> Bool { age(of: lastStallAt, at: now) < probeInterval * 2 }

    /// Whether this node had a long stall or was cut off within ``forgivenessTime``.
    func wasInterrupted(at now: Instant) -> Bool {
        min(age(of: lastLongStallAt, at: now), age(of: lastSilenceEndedAt, at: now)) <= Self.forgivenessTime
    }

    /// Whether a partition seems to have healed just now, because members that this node considered dead are running.
    ///
    /// It is `false` after a long stall of this node, which may then have declared them dead by mistake.
    func isReunited(at now: Instant) -> Bool {
        age(of: lastReunionAt, at: now) < .seconds(10)
            && age(of: lastLongStallAt, at: now) > Self.forgivenessTime
    }

    /// The time since `event`, or the maximum if it has never happened.
    private func age(of event: Instant?, at now: Instant) -> Duration {
        event.map(now.elapsed) ?? .seconds(Int64.max)
    }
}

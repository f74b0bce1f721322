import GridDeterminism

/// The quarantine of a process in a crash loop, during which it owns no slots.
///
/// A process that keeps crashing after a few seconds would gain and lose slots each time. It cannot remember its earlier runs, so
/// the other members count the restarts of its name. Restarts after a graceful leave do not count, and two after a crash are
/// allowed. Each further one is a *relapse*: a member that has counted it gossips that the process is quarantined ("on trial"), as
/// it would gossip a suspicion. A quarantined member still gossips, is probed and serves requests. It announces the end of the
/// quarantine itself, once it has run for a period that doubles with each relapse.
package struct Trial: Hashable, Sendable {
    /// How many consecutive restarts after a crash are allowed without a quarantine.
    package static let forgivenReturnCount = 2
    /// The count of restarts begins again after a process has run for this long.
    package static let memory = Duration.seconds(600)
    /// The value at which the count of relapses saturates.
    package static let maximumRelapseCount: UInt8 = 127

    let startedAt: Instant
    /// When the quarantine ends; `nil` if this node is not quarantined.
    private(set) var endsAt: Instant?

    init(startedAt: Instant) { self.startedAt = startedAt }

    /// Starts the quarantine, measured from the start of the process; returns `false` if that period is already over.
    mutating func begin(
        relapseCount: UInt8, shortest: Duration, longest: Duration, at now: Instant
    ) -> Bool {
        var length = shortest
        for _ in 1..<max(1, relapseCount) where length < longest { length *= 2 }
        let end = startedAt + min(length, longest)
        endsAt = end > now ? end : nil
        return end > now
    }

    mutating func end() { endsAt = nil }
}

/// This node's count of the restarts of one member name.
struct ReturnMemory: Hashable, Sendable {
    /// The number of restarts after a crash; it begins again after a process has run for ``Trial/memory``.
    private var count = 0
    /// When this node first heard of the member's current process.
    private(set) var latestStartAt: Instant

    /// Starts counting for a name that is new to this node.
    init(relapseCount: UInt8, at now: Instant) {
        latestStartAt = now
        learn(relapseCount)
    }

    /// Raises the count to match a relapse count reported by the member or by another node.
    mutating func learn(_ relapseCount: UInt8) {
        guard relapseCount > 0 else { return }
        count = max(count, Trial.forgivenReturnCount + Int(relapseCount))
    }

    /// Records that a new process has taken the name; a restart after a graceful leave is not counted.
    mutating func returned(afterLeaving hadLeft: Bool, at now: Instant) {
        if !hadLeft { count = now.elapsed(since: latestStartAt) < Trial.memory ? count + 1 : 1 }
        latestStartAt = now
    }

    /// The number of restarts beyond ``Trial/forgivenReturnCount``.
    var relapseCount: UInt8 {
        UInt8(min(max(0, count - Trial.forgivenReturnCount), Int(Trial.maximumRelapseCount)))
    }
}

import GridDeterminism

/// The time in which a new process owns nothing, because processes of its name keep ending.
///
/// A process that is started again and again, and ends after some seconds, would take over slots and lose them each
/// time, at everybody else's cost. It knows nothing of its former lives, but the others remember its name. Who left in good order
/// may come back as often as it likes, and coming back twice after a crash is forgiven. From the third time on, whoever remembers says that the process is on
/// trial, as it would say that it is suspected. Such a member talks, is probed and serves requests, but owns nothing.
/// It says itself when that is over: once it has run for a while, twice as long after each relapse.
package struct Trial: Hashable, Sendable {
    /// How many returns in a row are forgiven.
    package static let forgivenReturnCount = 2
    /// A process that ran for longer than this is no reason to distrust the next one.
    package static let memory = Duration.seconds(600)
    /// More relapses than this are not told apart.
    package static let maximumRelapseCount: UInt8 = 127

    let startedAt: Instant
    /// When the node may own something; `nil` unless it is on trial.
    private(set) var endsAt: Instant?

    init(startedAt: Instant) { self.startedAt = startedAt }

    /// Begins, unless the process has run for long enough already; returns whether it does.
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

/// How often a name has come back, as one member remembers it.
struct ReturnMemory: Hashable, Sendable {
    /// Returns, each after a process that had not run for ``Trial/memory``.
    private var count = 0
    /// When the present process was first heard of.
    private(set) var latestStartAt: Instant

    /// Remembers a name that is heard of for the first time.
    init(relapseCount: UInt8, at now: Instant) {
        latestStartAt = now
        learn(relapseCount)
    }

    /// Notes what the member, or somebody who remembers more, says.
    mutating func learn(_ relapseCount: UInt8) {
        guard relapseCount > 0 else { return }
        count = max(count, Trial.forgivenReturnCount + Int(relapseCount))
    }

    /// Notes that a new process has the name.
    mutating func returned(afterLeaving hadLeft: Bool, at now: Instant) {
        if !hadLeft { count = now.elapsed(since: latestStartAt) < Trial.memory ? count + 1 : 1 }
        latestStartAt = now
    }

    /// How many of the returns are not forgiven.
    var relapseCount: UInt8 {
        UInt8(min(max(0, count - Trial.forgivenReturnCount), Int(Trial.maximumRelapseCount)))
    }
}

package import GridDeterminism
package import GridIdentity
import GridNode

/// One member over all its lives: its name, its address, its clock, and the process that runs now.
///
/// What every event uses goes without checks for overlapping changes; see `SimulatedCluster` for why.
package final class SimulatedMember {
    package let index: Int
    package let name: String
    /// Where the member listens.
    package var address: NodeAddress
    /// Where the member listens from its next start on.
    var nextAddress: NodeAddress
    package let zone: String
    /// The running process, or `nil` when it crashed.
    @safe @exclusivity(unchecked) package var life: MemberLife?
    /// How many lives there were.
    var lifeCount = 0
    /// The epoch with which the latest process started.
    package var epoch: UInt64 = 0
    /// How far the wall clock is from true time, in milliseconds.
    @safe @exclusivity(unchecked) var clockOffset: Int64
    let initialClockOffset: Int64
    /// How many parts of a million the wall clock gains, and since when.
    @safe @exclusivity(unchecked) private var driftRate = 0
    private var driftingSince = Instant.zero
    /// By how much stamps may lead the wall clock because it was ever set back, in milliseconds.
    private(set) var setBackMilliseconds: Int64 = 0
    /// The latest step ahead while the process runs: by how many milliseconds, and when.
    private var stepAhead: (milliseconds: Int64, at: Instant)?
    /// Until when the process is suspended; it misses everything, and catches up afterwards.
    @safe @exclusivity(unchecked) package var pausedUntil: Instant?
    /// Since when the monotonic clock stands still, too; that lasts as long as the pause.
    @safe @exclusivity(unchecked) private var suspension: (since: Instant, isReported: Bool)?
    /// How far the monotonic clock is behind true time, by the suspensions that have ended.
    @safe @exclusivity(unchecked) private(set) var stoppedTime = Duration.zero
    /// The part of that which the operating system knows of.
    private var reportedStoppedTime = Duration.zero
    /// What could not happen because of the pause, in order.
    package var deferred: [ClusterEvent] = []
    /// How long every event occupies a thread while the process is slow.
    var stepTime: Duration = .zero
    @safe @exclusivity(unchecked) package var slowUntil: Instant?
    /// The threads of a process that is or was slow, by machine.
    package var threads: [SimulatedThread] = []
    /// Whether an event is being handled that has waited for its thread.
    @safe @exclusivity(unchecked) var isProceeding = false
    /// The limit of the store from the next start on, if it is not that of the settings.
    package var memoryLimitInBytes: Int?
    /// Whether the machine as a whole is gone, so that nobody refuses what is sent to it.
    @safe @exclusivity(unchecked) var isHostDown = false
    /// Whether the member is repaired when the faults end.
    package var isInCore = true
    /// Until when what has disturbed the member is felt; see ``SimulatedCluster/isDisturbed(_:)``.
    var disturbedUntil = Instant.zero

    init(index: Int, name: String, zone: String, clockOffset: Int64) {
        guard let address = NodeAddress(host: name, port: 7000) else {
            preconditionFailure("\(name) is no host name")
        }
        self.index = index
        self.name = name
        self.zone = zone
        self.address = address
        nextAddress = address
        self.clockOffset = clockOffset
        initialClockOffset = clockOffset
    }

    /// What time the member goes by at `now`: its wall clock, unless its process follows the cluster's time.
    package func wall(at now: Instant) -> WallTime { moment(at: now).wall }

    /// What the wall clock of the machine says.
    private func reading(at now: Instant) -> WallTime {
        let milliseconds = Self.origin + Int64(now.nanoseconds / 1_000_000) + clockOffset + gained(at: now)
        return WallTime(milliseconds: UInt64(max(0, milliseconds)))
    }

    package func moment(at now: Instant) -> Moment {
        let moment = Moment(instant: instant(at: now), wall: reading(at: now))
        return life?.replica.clusterTime.adjust(moment) ?? moment
    }

    /// What the monotonic clock of the machine says.
    private func instant(at now: Instant) -> Instant {
        let time = suspension?.since ?? now
        return stoppedTime == .zero
            ? time : Instant(nanoseconds: time.nanoseconds - stoppedTime.wholeNanoseconds)
    }

    /// Stops the monotonic clock, unless it is stopped.
    func beginSuspension(at now: Instant, isReported: Bool) {
        guard let life, suspension == nil else { return }
        life.replica.time.noteSuspension(total: reportedStoppedTime, at: moment(at: now))
        suspension = (now, isReported)
    }

    /// Lets the monotonic clock go on; returns whether it was stopped.
    func endSuspension(at now: Instant) -> Bool {
        guard let (since, isReported) = suspension.take() else { return false }
        stoppedTime += now.elapsed(since: since)
        if isReported { reportedStoppedTime += now.elapsed(since: since) }
        life?.replica.time.noteSuspension(total: reportedStoppedTime, at: moment(at: now))
        return true
    }

    /// What the drift came to, in milliseconds.
    private func gained(at now: Instant) -> Int64 {
        guard driftRate != 0 else { return 0 }
        return Int64(now.elapsed(since: driftingSince).wholeMilliseconds) * Int64(driftRate) / 1_000_000
    }

    /// Lets the wall clock gain `rate` parts of a million from now on.
    func drift(by rate: Int, from now: Instant) {
        clockOffset += gained(at: now)
        driftRate = rate
        driftingSince = now
    }

    /// Sets the wall clock ahead, or back when `milliseconds` is negative.
    func stepClock(by milliseconds: Int64, at now: Instant) {
        clockOffset += milliseconds
        guard milliseconds < 0 else { return stepAhead = (milliseconds, now) }
        var lead = -milliseconds
        if let step = stepAhead, now.elapsed(since: step.at) < Self.minimumJumpDuration {
            // Stamps do not follow such a step by more than a second.
            lead -= max(0, min(lead, step.milliseconds) - 1_000)
        }
        stepAhead = nil
        setBackMilliseconds += lead
    }

    /// Sets the wall clock to what it was meant to be.
    package func setClock(at now: Instant) {
        drift(by: 0, from: now)
        if clockOffset != initialClockOffset { stepClock(by: initialClockOffset - clockOffset, at: now) }
    }

    /// For how long a clock must be ahead at least until a member believes it.
    private static let minimumJumpDuration: Duration = .seconds(60)

    /// Drops what waits for the process, because it ended.
    func forgetDeferred() {
        deferred = []
        // A process that starts knows no other time.
        stepAhead = nil
        pausedUntil = nil
        suspension = nil
        threads = []
        slowUntil = nil
    }

    package func isSlow(at now: Instant) -> Bool { slowUntil.map { $0 > now } ?? false }

    package func isPaused(at now: Instant) -> Bool { pausedUntil.map { $0 > now } ?? false }

    /// The true time at which every simulation begins, in milliseconds since 1970.
    private static let origin: Int64 = 1_700_000_000_000
}

import GridCollections
import GridDeterminism
import GridNode
import GridRuntime
import GridStore

/// Runs a node's ``Upkeep`` jobs and the sweep for expired entries on their own loop, in time slices (turns) of a millisecond.
///
/// Confined to the thread of its loop, except where it says otherwise.
final class UpkeepDriver: @unchecked Sendable {
    // `@unchecked Sendable`: `wall` is synchronised; every other use happens on the loop's thread.

    /// The time from the start of one full sweep of the store to the start of the next.
    private static let sweepInterval = Duration.seconds(1)
    /// How many entries a step of the sweep looks at.
    private static let sweepBudget = 512
    /// The length of a turn, in which steps run back to back.
    private static let turn = Duration.milliseconds(1)
    /// The length of a turn once the next sweep is overdue, which means that entries expire faster than they are removed.
    private static let overdueTurn = Duration.milliseconds(4)
    /// The pause after a turn, which leaves the CPU and the store's locks to requests.
    private static let pause = Duration.microseconds(500)

    let loop = EventLoop(name: "grid-upkeep")

    private let replica: Replica
    private let planes: [PlaneDriver]
    /// The wall time by which the sweep decides what has expired.
    private let wall = Locked(WallTime(milliseconds: 0))
    private var timer: LoopTimer?
    private var sweepDueAt = Instant.zero
    private var isSweeping = false
    private var maySweep: () -> Bool = { true }

    init(of replica: Replica, planes: [PlaneDriver]) {
        self.replica = replica
        self.planes = planes
    }

    /// Schedules the first sweep; from any thread.
    func start() {
        loop.submit { [self] in
            let timer = LoopTimer(on: loop)
            timer.onFire = { [weak self] in self?.takeTurn() }
            self.timer = timer
            sweepDueAt = loop.now + Self.sweepInterval / 5
            timer.arm(at: sweepDueAt)
        }
    }

    /// Pauses the sweep while `mayContinue`, which runs on this loop, returns `false`; from any thread.
    func paceSweep(by mayContinue: @escaping @Sendable () -> Bool) {
        loop.submit { [self] in maySweep = mayContinue }
    }

    /// Advances the wall time that the sweep uses; from any thread.
    func advance(to time: WallTime) { wall.withLock { $0 = time } }

    /// Begins a turn if a plane has added work; from any thread.
    func wakeIfWanted() {
        if replica.upkeep.takeWakeUp() { loop.submit { [self] in takeTurn() } }
    }

    private func takeTurn() {
        guard let timer else { return }
        let (clock, start) = (SystemClock(), loop.now)
        if !isSweeping, sweepDueAt <= start { (isSweeping, sweepDueAt) = (true, start + Self.sweepInterval) }
        let end = start + (isSweeping && sweepDueAt <= start ? Self.overdueTurn : Self.turn)
        var (hasJobs, isHeld, now) = (true, false, start)
        while hasJobs || isSweeping && !isHeld, now < end {
            if hasJobs { hasJobs = stepJob() }
            isHeld = isSweeping && !maySweep()
            if isSweeping, !isHeld {
                let moment = Moment(instant: now, wall: wall.withLock { $0 })
                isSweeping = !replica.continueSweep(budget: Self.sweepBudget, at: moment).didCompleteRound
            }
            now = clock.monotonic
        }
        timer.arm(at: hasJobs || isSweeping ? now + Self.pause : max(sweepDueAt, now + Self.pause))
    }

    /// Runs one step of an upkeep job; returns `false` if there is no job.
    private func stepJob() -> Bool {
        guard let step = replica.upkeep.step(at: replica) else { return false }
        if case .compared(let result) = step {
            planes[result.plane].post { $0.resume(with: result, at: $1, into: &$2) }
        }
        return true
    }
}

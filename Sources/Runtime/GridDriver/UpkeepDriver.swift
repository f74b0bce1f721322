import GridCollections
import GridDeterminism
import GridNode
import GridRuntime
import GridStore

/// The background work of a node on its loop: the steps of the ``Upkeep`` and of the sweep, in turns of a millisecond.
///
/// Confined to the thread of its loop, except where it says otherwise.
final class UpkeepDriver: @unchecked Sendable {
    // `@unchecked Sendable`: `wall` is synchronised; every other use happens on the loop's thread.

    /// So long after a sweep through all of the store began, the next one is due.
    private static let sweepInterval = Duration.seconds(1)
    /// How many entries a step of the sweep looks at.
    private static let sweepBudget = 512
    /// For how long steps are made one after the other.
    private static let turn = Duration.milliseconds(1)
    /// The same once the next sweep is due: entries then expire faster than they are removed.
    private static let overdueTurn = Duration.milliseconds(4)
    /// For how long requests have the CPU and the store's locks after a turn.
    private static let pause = Duration.microseconds(500)

    let loop = EventLoop(name: "grid-upkeep")

    private let replica: Replica
    private let planes: [PlaneDriver]
    /// The time that the sweep goes by.
    private let wall = Locked(WallTime(milliseconds: 0))
    private var timer: LoopTimer?
    private var sweepDueAt = Instant.zero
    private var isSweeping = false

    init(of replica: Replica, planes: [PlaneDriver]) {
        self.replica = replica
        self.planes = planes
    }

    /// From any thread.
    func start() {
        loop.submit { [self] in
            let timer = LoopTimer(on: loop)
            timer.onFire = { [weak self] in self?.takeTurn() }
            self.timer = timer
            sweepDueAt = loop.now + Self.sweepInterval / 5
            timer.arm(at: sweepDueAt)
        }
    }

    /// Lets the sweep go by a later time; from any thread.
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
        var (hasJobs, now) = (true, start)
        while hasJobs || isSweeping, now < end {
            if hasJobs { hasJobs = stepJob() }
            if isSweeping {
                let moment = Moment(instant: now, wall: wall.withLock { $0 })
                isSweeping = !replica.continueSweep(budget: Self.sweepBudget, at: moment).didCompleteRound
            }
            now = clock.monotonic
        }
        timer.arm(at: hasJobs || isSweeping ? now + Self.pause : max(sweepDueAt, now + Self.pause))
    }

    /// Returns `false` when there is no job.
    private func stepJob() -> Bool {
        guard let step = replica.upkeep.step(at: replica) else { return false }
        if case .compared(let result) = step {
            planes[result.plane].post { $0.resume(with: result, at: $1, into: &$2) }
        }
        return true
    }
}

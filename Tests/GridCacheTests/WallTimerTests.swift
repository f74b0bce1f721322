import GridCollections
import GridDeterminism
import Testing

@testable import GridCache

@Suite("The timer that ends a lock")
struct WallTimerTests {
    private struct Machine {
        var wall = WallTime(milliseconds: 1_000_000_000)
        var runTime = Duration.zero
        var pending: (delay: Duration, action: WallTimer.Action)?
        var firedAfter: Duration?
    }

    private final class SharedMachine: Sendable {
        let state = Locked(Machine())
    }

    private let machine = SharedMachine()

    private func start(after delay: Duration) -> WallTimer {
        let wall: @Sendable () -> WallTime = { [machine] in machine.state.withLock { $0.wall } }
        let schedule: WallTimer.Scheduler = { [machine] delay, action in
            machine.state.withLock { $0.pending = (delay, action) }
            return {}
        }
        return WallTimer(after: delay, by: wall, on: schedule) { [machine] in
            machine.state.withLock { $0.firedAfter = $0.runTime }
        }
    }

    /// Returns for how long the machine had run when the timer fired.
    private func runOut() -> Duration? {
        while let step = machine.state.withLock({ $0.pending.take() }) {
            machine.state.withLock { ($0.wall, $0.runTime) = ($0.wall + step.delay, $0.runTime + step.delay) }
            step.action()
        }
        return machine.state.withLock { $0.firedAfter }
    }

    @Test(
        "It counts a suspend, and is not delayed by a clock that is set back",
        arguments: [(0, 10_000), (4, 6_000), (3_600, 250), (-3_600, 10_000)])
    func fires(jump: Int, milliseconds: Int) {
        _ = start(after: .seconds(10))

        machine.state.withLock { $0.wall = jump < 0 ? $0.wall - .seconds(-jump) : $0.wall + .seconds(jump) }

        #expect(runOut() == .milliseconds(milliseconds))
    }

    @Test("It does not fire once it is cancelled")
    func cancelled() {
        start(after: .seconds(10)).cancel()

        #expect(runOut() == nil)
    }
}

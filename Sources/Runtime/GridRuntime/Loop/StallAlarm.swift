private import GridDeterminism

/// Tells the clients' side of a loop of each ``Stall``, before input that has waited through it is executed.
///
/// After a stall the loop may serve sockets before timers, so whoever executes input calls ``check()`` first, unless it has done so
/// within ``checkInterval``.
///
/// Confined to the thread of its loop, and lives until that stops.
package final class StallAlarm {
    /// Less than the shortest stall, so that none fits between two checks.
    package static let checkInterval = Stall.minimumLength / 2
    private static let timerInterval = Stall.minimumLength / 8

    private let onStall: (Stall) -> Void
    private var detector = Stall.Detector()
    private var latest: Stall?

    package init(on loop: EventLoop, onStall: @escaping (Stall) -> Void) {
        self.onStall = onStall
        let timer = LoopTimer(on: loop)
        timer.onFire = { [self, unowned timer] in
            check()
            timer.arm(at: loop.now + Self.timerInterval)
        }
        timer.onFire?()
    }

    /// Calls `onStall` if one has just ended.
    package func check() {
        guard let stall = detector.noteRunning(at: Self.uptime, wall: SystemClock().wall) else { return }
        latest = stall
        onStall(stall)
    }

    /// Whether a connection has old input from its time in the listen backlog; call it before the first read.
    package func findsOldInput(inAccepted stream: TCPStream) -> Bool {
        check()
        let hasWaited =
            stream.silence.map { $0 >= Stall.minimumLength } ?? latest?.hasDelayed(acceptAt: Self.uptime)
        return hasWaited == true && stream.hasWaitingInput
    }

    private static var uptime: Instant { SystemClock().monotonic + max(SystemClock().suspendedTime, .zero) }
}

import GridDeterminism
import GridDriver
import GridNode
import GridRuntime

/// Wakes a client whose command is blocked, whenever one of its keys may have changed and when its time is over.
///
/// Confined to the thread of its loop.
final class KeyVigil: @unchecked Sendable {
    // `@unchecked Sendable`: other threads only submit a job to the loop.

    /// News of a change at another member can be lost.
    private static let longestSleep = Duration.seconds(1)

    /// Whether the command waits for this, and not for an answer.
    private(set) var isAsleep = false
    /// A key may have changed between the attempt that failed and the beginning of the vigil, too.
    private var hasNews = true
    private var isCounted = false
    private var waits: [KeyWaits.Wait] = []
    private var wake: (() -> Void)?
    private let replica: Replica
    private let timer: LoopTimer
    private let counters: ServerCounters

    init(
        over keys: [[UInt8]], of replica: Replica, on loop: EventLoop, counters: ServerCounters,
        wake: @escaping () -> Void
    ) {
        self.replica = replica
        self.counters = counters
        self.wake = wake
        timer = LoopTimer(on: loop)
        timer.onFire = { [unowned self] in hear() }
        waits = keys.map { key in
            replica.waits.add(for: key, tags: []) { [self] _ in loop.submit { self.hear() } }
        }
    }

    /// Returns `false`, and does not sleep, if the command has to try again at once.
    func sleep(until end: WallTime?) -> Bool {
        guard !exchange(&hasNews, with: false) else { return false }
        isAsleep = true
        if !exchange(&isCounted, with: true) { counters.countBlockedClients(1) }
        let rest = end.map { $0.elapsed(since: replica.wall) } ?? Self.longestSleep
        timer.arm(at: SystemClock().monotonic + max(.milliseconds(1), min(rest, Self.longestSleep)))
        return true
    }

    func end() {
        for wait in exchange(&waits, with: []) { replica.waits.remove(wait) }
        if exchange(&isCounted, with: false) { counters.countBlockedClients(-1) }
        isAsleep = false
        (wake, timer.onFire) = (nil, nil)
        timer.close()
    }

    private func hear() {
        guard isAsleep else { return hasNews = true }
        isAsleep = false
        timer.disarm()
        wake?()
    }
}

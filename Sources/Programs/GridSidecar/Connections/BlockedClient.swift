import GridCommands
import GridDeterminism
import GridDriver
import GridNode
import GridRuntime

/// Wakes a client whose command is blocked, when its turn in the ``WaitingLines`` comes or its timeout expires.
///
/// Confined to the thread of its loop.
///
/// A blocked command waits at the node of its client, which retries it when one of its keys changes. Primaries therefore keep
/// no queue of blocked clients, and nothing has to move in a handoff.
final class BlockedClient: @unchecked Sendable {
    // `@unchecked Sendable`: other threads only submit a job to the loop.

    /// The command is retried at least this often, because a change notification from another member can be lost.
    private static let longestSleep = Duration.seconds(1)

    /// Whether the command is waiting to be woken, rather than waiting for the answer to a retry.
    private(set) var isAsleep = false
    /// Starts as `true`, because a key may have changed between the failed attempt and the start of the wait.
    private var mayHaveChanged = true
    private var waits: [KeyWaits.Wait] = []
    private var wake: (() -> Void)?
    private let id: Int64
    private let replica: Replica
    private let lines: WaitingLines
    private let timer: LoopTimer

    init(
        of id: Int64, for awaited: Awaited, in administration: Administration, on loop: EventLoop,
        wake: @escaping () -> Void
    ) {
        self.id = id
        self.wake = wake
        replica = administration.node.replica
        lines = administration.lines
        timer = LoopTimer(on: loop)
        timer.onFire = { [unowned self] in hear() }
        waits = awaited.each.map { [lines] line in
            replica.waits.add(for: line.keys[0], tags: []) { _ in lines.stir(id, in: line) }
        }
        lines.join(id, for: awaited) { [self] in loop.submit { self.hear() } }
    }

    /// Returns `false`, and does not sleep, if the command has to try again at once.
    func sleep(until end: WallTime?) -> Bool {
        guard !exchange(&mayHaveChanged, with: false) else { return false }
        isAsleep = true
        lines.rest(id)
        let rest = end.map { $0.elapsed(since: replica.wall) } ?? Self.longestSleep
        timer.arm(at: SystemClock().monotonic + max(.milliseconds(1), min(rest, Self.longestSleep)))
        return true
    }

    func end() {
        for wait in exchange(&waits, with: []) { replica.waits.remove(wait) }
        lines.leave(id)
        (isAsleep, wake, timer.onFire) = (false, nil, nil)
        timer.close()
    }

    private func hear() {
        guard exchange(&isAsleep, with: false) else { return mayHaveChanged = true }
        timer.disarm()
        wake?()
    }
}

private import GridCollections
internal import GridDeterminism

/// A timer that also fires when the wall clock reaches its time.
///
/// The system's timers stop while a machine is suspended, but a lease still runs out for the other members. So this timer waits
/// in short steps, and reads the wall clock after each.
final class WallTimer: Sendable {
    typealias Action = @Sendable () -> Void
    /// Calls an action after a delay; returns a closure that cancels the call.
    typealias Scheduler = @Sendable (Duration, @escaping Action) -> Action

    private struct State {
        var cancelStep: Action?
        var isCancelled = false
    }

    private static let longestStep = Duration.milliseconds(250)

    private let end: WallTime
    private let wall: @Sendable () -> WallTime
    private let schedule: Scheduler
    private let body: Action
    private let state = Locked(State())

    /// Starts the timer.
    init(
        after delay: Duration, by wall: @escaping @Sendable () -> WallTime, on schedule: @escaping Scheduler,
        _ body: @escaping Action
    ) {
        (end, self.wall, self.schedule, self.body) = (wall() + delay, wall, schedule, body)
        wait(for: delay)
    }

    func cancel() {
        let cancelStep = state.withLock { state in
            state.isCancelled = true
            return state.cancelStep.take()
        }
        cancelStep?()
    }

    /// Waits for one step; `limit` is the remaining delay by the steps alone, which still holds if the wall clock is set back.
    private func wait(for limit: Duration) {
        let rest = min(limit, end.elapsed(since: wall()))
        let length = min(rest, Self.longestStep)
        let cancelStep = schedule(length) { [self] in
            guard !state.withLock({ $0.isCancelled }) else { return }
            if length == rest || end <= wall() { body() } else { wait(for: rest - length) }
        }
        // A step whose cancellation is lost in a race runs out without effect.
        state.withLock { if !$0.isCancelled { $0.cancelStep = cancelStep } }
    }
}

extension LockEntry {
    /// Calls `body` after `delay`, counting the time for which the machine is suspended; returns a closure that cancels the call.
    func scheduleAcrossSuspend(after delay: Duration, _ body: @escaping WallTimer.Action) -> WallTimer.Action
    {
        // The timers of a simulated member go by true time.
        guard case .system = cache.clock else { return cache.host.schedule(after: delay, body) }
        let timer = WallTimer(
            after: delay, by: { [cache] in cache.wall },
            on: { [cache] in cache.host.schedule(after: $0, $1) }, body)
        return { timer.cancel() }
    }
}

private import GridCollections
private import GridDeterminism
private import GridDriver
private import GridReplication

/// Runs a body under a lock: renews the lock beside it, cancels it when the lock is lost, and releases the lock.
///
/// Only the body runs on the caller's executor. Everything from the claim to the release runs on the member's lock executor,
/// so no step between them waits for the cooperative pool.
final class LockHold: Sendable {
    typealias Body<Output> = @Sendable (_ fencingToken: Int64) async throws -> Output

    private enum Fate: Equatable {
        case held
        case finished(at: WallTime)
        case lost
    }

    private struct State {
        var fate = Fate.held
        /// The fencing token, or why the body must not run; `nil` until it may begin.
        var admission: Result<Int64, GridCacheError>?
        var isShutDown = false
        var renewer: CheckedContinuation<Void, Never>?
    }

    /// Lends a non-escaping body to its task, because the task may release its captures only after its group has returned.
    private final class Loan<Output>: Sendable {
        private struct Held { var body: Body<Output>? }

        private let held: Locked<Held>

        init(_ body: @escaping Body<Output>) { held = Locked(Held(body: body)) }

        var body: Body<Output>? { held.withLock { $0 }.body }

        func end() { held.withLock { $0.body = nil } }
    }

    /// The hold whose body the current task belongs to.
    @TaskLocal static var current: LockHold?

    private let entry: LockEntry
    private let state = Locked(State())
    private let granted = Alarm()
    /// Rings when the body has returned or is to be cancelled.
    private let ended = Alarm()

    private var fate: Fate { state.withLock { $0.fate } }
    private var isShutDown: Bool { state.withLock { $0.isShutDown } }

    /// Whether a shutdown waits for the body, whose calls to the cache then go through although it is cancelled.
    var isFinishing: Bool { state.withLock { $0.isShutDown && $0.fate == .held } }

    init(of entry: LockEntry) { self.entry = entry }

    /// Runs `body` once `acquire` has returned, and returns only after `body` has.
    ///
    /// It leaves the caller's actor, which could be busy when the body is to be cancelled.
    @concurrent
    func run<Output: Sendable>(
        _ body: Body<Output>, once acquire: @Sendable () async throws -> LockEntry.Grant
    ) async throws -> Output {
        try await withoutActuallyEscaping(body) { body in
            let loan = Loan(body)
            defer { loan.end() }
            return try await withThrowingTaskGroup(of: Output.self) { group in
                // Added first, so that it inherits the caller's executor preference.
                group.addTask { try await self.runWhenGranted(loan) }
                return try await withTaskExecutorPreference(entry.cache.lockExecutor) {
                    try await RequestUrgency.$isUrgent.withValue(true) {
                        try await supervise(&group, under: acquire())
                    }
                }
            }
        }
    }

    /// Cancels the body, because the member is about to stop; the lock is renewed for as long as the member runs.
    func shutDown() {
        state.withLock { $0.isShutDown = true }
        ended.ring()
    }

    private func runWhenGranted<Output>(_ loan: Loan<Output>) async throws -> Output {
        defer { end(as: .finished(at: entry.cache.wall)) }
        await granted.wait()
        guard let admission = state.withLock({ $0.admission }), !isShutDown, !Task.isCancelled,
            let body = loan.body
        else {
            throw CancellationError()
        }
        return try await Self.$current.withValue(self) { try await body(admission.get()) }
    }

    /// Holds the lock until the body, the one task of `group`, has returned.
    private func supervise<Output: Sendable>(
        _ group: inout ThrowingTaskGroup<Output, any Error>, under grant: LockEntry.Grant
    ) async throws -> Output {
        // Before the call returns to its caller's executor, which a shutdown must not depend on.
        defer { entry.cache.lockQueues.held.remove(self) }
        async let renewed = keepRenewing(grant)
        let admission = await admit(grant)
        state.withLock { $0.admission = admission }
        granted.ring()
        await ended.wait()
        group.cancelAll()
        let (latest, result) = await (renewed, group.nextResult())
        // If the release gets no answer, the lock has protected a body that returned within the lease.
        let wasHeld = await entry.release(latest)
        guard case .finished(let time) = fate, wasHeld ?? (time < latest.askedAt + entry.leaseDuration),
            let result
        else { throw CacheLockError.lost(name: entry.name) }
        if case .failure(is CancellationError) = result, isShutDown { throw GridCacheError.shutDown }
        return try result.get()
    }

    /// Waits until reads at this member see every earlier write.
    ///
    /// Waiting before the release instead would miss a holder that has lost its lock, and a next holder that was silent then.
    private func admit(_ grant: LockEntry.Grant) async -> Result<Int64, GridCacheError> {
        do throws(GridCacheError) {
            _ = try await entry.cache.sender.find(.visibility)
            return .success(grant.fencingToken)
        } catch {
            return .failure(error)
        }
    }

    /// Returns the latest grant when the hold ends.
    ///
    /// It ignores cancellation: a body that does so too still needs its lock.
    private func keepRenewing(_ grant: LockEntry.Grant) async -> LockEntry.Grant {
        let lease = entry.leaseDuration
        var (latest, cancelLoss) = (grant, scheduleLoss(after: grant))
        defer { cancelLoss() }
        var pause = entry.time(until: lease / 3, after: latest)
        while await isHeld(after: pause) {
            do {
                guard let renewed = try await entry.renew(latest) else {
                    end(as: .lost)
                    break
                }
                cancelLoss()
                (latest, cancelLoss) = (renewed, scheduleLoss(after: renewed))
                pause = entry.time(until: lease / 3, after: renewed)
            } catch {
                pause = lease / 10
            }
        }
        return latest
    }

    /// Schedules the end of the lease on a separate timer, so that a hanging renewal does not delay it.
    private func scheduleLoss(after grant: LockEntry.Grant) -> @Sendable () -> Void {
        let rest = entry.time(until: entry.leaseDuration, after: grant)
        return entry.scheduleAcrossSuspend(after: rest) { [self] in end(as: .lost) }
    }

    /// Waits for `pause`, or until the hold ends.
    private func isHeld(after pause: Duration) async -> Bool {
        var cancelTimer: (@Sendable () -> Void)?
        await withCheckedContinuation { continuation in
            state.withLock { $0.renewer = continuation }
            guard fate == .held else { return wakeRenewer() }
            cancelTimer = entry.cache.host.schedule(after: pause) { [self] in wakeRenewer() }
        }
        cancelTimer?()
        return fate == .held
    }

    private func end(as fate: Fate) {
        state.withLock { if $0.fate == .held { $0.fate = fate } }
        wakeRenewer()
        ended.ring()
    }

    private func wakeRenewer() { state.withLock { $0.renewer.take() }?.resume() }
}

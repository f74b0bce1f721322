private import GridCollections

/// A lock from its grant to its release: runs the body, renews beside it, and cancels it when the lock is lost.
final class LockHold: Sendable {
    private enum Fate {
        case held, finished, lost, shutDown
    }

    private struct State {
        var fate = Fate.held
        var renewer: CheckedContinuation<Void, Never>?
    }

    private let entry: LockEntry
    private let grant: LockEntry.Grant
    private let state = Locked(State())
    private let ended = Alarm()

    private var fate: Fate { state.withLock { $0.fate } }

    init(of entry: LockEntry, _ grant: LockEntry.Grant) {
        self.entry = entry
        self.grant = grant
    }

    /// Returns only after `body` has; a busy actor of the caller does not delay the cancellation.
    @concurrent
    func run<Output: Sendable>(_ body: @escaping @Sendable (Int64) async throws -> Output) async throws
        -> Output
    {
        let held = entry.cache.lockQueues.held
        held.add(self)
        defer { held.remove(self) }
        let result = await withThrowingTaskGroup(of: Output.self) { group in
            async let renewal: Void = keepRenewing()
            group.addTask { [self] in
                defer { end(as: .finished) }
                try Task.checkCancellation()
                guard fate != .shutDown else { throw GridCacheError.shutDown }
                return try await body(grant.fencingToken)
            }
            await ended.wait()
            group.cancelAll()
            await renewal
            return await group.nextResult()
        }
        // A lock that cannot be released expires.
        let wasHeld = (try? await entry.release(grant)) ?? true
        guard fate != .shutDown else { throw GridCacheError.shutDown }
        guard wasHeld, fate == .finished, let result else { throw CacheLockError.lost(name: entry.name) }
        return try result.get()
    }

    /// Cancels the body, because the member is about to stop.
    func shutDown() { end(as: .shutDown) }

    /// Ignores cancellation: a body that does so too still needs its lock.
    private func keepRenewing() async {
        let lease = entry.leaseDuration
        var (latest, cancelLoss) = (grant, scheduleLoss(after: grant))
        defer { cancelLoss() }
        var pause = entry.time(until: lease / 3, after: latest)
        while await isHeld(after: pause) {
            do {
                guard let renewed = try await entry.renew(latest) else { return end(as: .lost) }
                cancelLoss()
                (latest, cancelLoss) = (renewed, scheduleLoss(after: renewed))
                pause = entry.time(until: lease / 3, after: renewed)
            } catch {
                pause = lease / 10
            }
        }
    }

    /// A timer of its own, so that a renewal that hangs does not delay it.
    private func scheduleLoss(after grant: LockEntry.Grant) -> @Sendable () -> Void {
        entry.cache.host.schedule(after: entry.time(until: entry.leaseDuration, after: grant)) { [self] in
            end(as: .lost)
        }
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

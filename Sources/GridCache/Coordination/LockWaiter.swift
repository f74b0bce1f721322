internal import GridDeterminism
internal import GridNode

/// One call that wants a lock; each of its loops ends with the timeout.
///
///     queue in LockQueues ──► claim ──► LockHold
///                              ▲ └────► taken ──► wait for a release, or for the expiry
///                              └──────────────────┘
struct LockWaiter: Sendable {
    /// The bounds of a pause: the upper one because invalidations can be lost, the lower one because clocks may disagree.
    private static let pauses = Duration.milliseconds(50)...Duration.seconds(2)
    private static let pauseAfterFailure = Duration.milliseconds(250)

    private let entry: LockEntry
    private let timeout: Duration
    private let wait: TimedWait
    private let end: Instant

    private var cache: GridCache { entry.cache }
    private var alarm: Alarm { wait.alarm }
    private var isWaiting: Bool { timeout > .zero && !Task.isCancelled && wait.interruption == nil }

    /// Even the last request has time for its answer, and a single try takes as long as its request.
    private var limit: CallLimit {
        CallLimit(deadline: timeout > .zero ? max(end, cache.now + cache.sender.graceTime) : nil)
    }

    /// `wait` must have been started with `timeout`.
    init(for entry: LockEntry, atMost timeout: Duration, within wait: TimedWait) {
        (self.entry, self.timeout, self.wait) = (entry, timeout, wait)
        end = entry.cache.now + timeout
    }

    /// Takes the lock, runs `body` and releases the lock.
    func run<Output: Sendable>(_ body: @Sendable (Int64) async throws -> Output) async throws
        -> Output
    {
        cache.lockQueues.add(alarm, for: entry.key)
        defer { cache.lockQueues.remove(alarm, for: entry.key) }
        let hold = LockHold(of: entry)
        defer { cache.lockQueues.held.remove(hold) }
        return try await hold.run(body) { try await acquire(for: hold) }
    }

    /// `hold` is registered for as long as the lock may be this caller's, so that a shutdown waits for its release.
    private func acquire(for hold: LockHold) async throws -> LockEntry.Grant {
        try Task.checkCancellation()
        var (failure, isInDoubt) = (GridCacheError?.none, false)
        defer { if isInDoubt { entry.abandon() } }
        repeat {
            guard cache.lockQueues.isFirst(alarm, for: entry.key) else {
                if isWaiting { await alarm.wait() }
                continue
            }
            guard cache.lockQueues.held.add(hold) else { throw GridCacheError.shutDown }
            do throws(GridCacheError) {
                let grant = try await entry.claim(within: limit)
                (failure, isInDoubt) = (nil, false)
                if let grant, entry.time(until: entry.leaseDuration, after: grant) > .zero { return grant }
                if grant == nil { cache.lockQueues.held.remove(hold) } else { isInDoubt = true }
                await waitUntilFree()
            } catch {
                isInDoubt = isInDoubt || error != .cancelled(mayBeApplied: false)
                guard !error.isCancellation else { break }
                guard error.isOutage || error.isContention else { throw error }
                failure = error
                await pause(atMost: Self.pauseAfterFailure)
            }
        } while isWaiting
        try Task.checkCancellation()
        if wait.interruption == .shutDown { throw GridCacheError.shutDown }
        if let failure { throw failure }
        throw CacheLockError.timedOut(name: entry.name, after: timeout)
    }

    /// Waits for a release or expiry; it listens only between claims, because the member's own claim would wake it.
    private func waitUntilFree() async {
        let listener = cache.replica.waits.add(for: entry.key, tags: []) { [alarm] _ in alarm.ring() }
        defer { cache.replica.waits.remove(listener) }
        do {
            while isWaiting, let rest = try await entry.remainingTime(within: limit) {
                await pause(atMost: min(max(rest, Self.pauses.lowerBound), Self.pauses.upperBound))
            }
        } catch {
            // If the failure persists, the next claim reports it.
            await pause(atMost: Self.pauseAfterFailure)
        }
    }

    private func pause(atMost limit: Duration) async {
        if isWaiting { await cache.host.waitForInvalidation(alarm, atMost: limit) }
    }
}

extension GridCacheError {
    fileprivate var isContention: Bool { if case .contended = self { true } else { false } }
}

internal import GridCollections
internal import GridNode
internal import GridReplication
internal import GridVersioning

/// Drives the ``GridNode/ChangeHub`` of a member with the tasks of its consumers, so that it needs none of its own.
///
/// A consumer that finds a query due sends it on behalf of all. One of the waiting consumers is the leader, which wakes up for
/// nudges and for the heartbeat.
final class ChangeFeed: Sendable {
    private struct State {
        var hub = ChangeHub()
        var sleepers: [ChangeHub.Key: Alarm] = [:]
        var leader: Alarm?

        /// Wakes one consumer, to check whether a query is due.
        func wakeOne() { (leader ?? sleepers.first?.value)?.ring() }
    }

    private enum Step<Output: Sendable>: Sendable {
        case done(Output)
        case refused
        case ask(ChangeQuestion)
        case sleep(isLeader: Bool)
    }

    private let state = Locked(State())

    init(of replica: Replica) {
        replica.changeLog.observeNudges { [weak self] in
            self?.state.withLock { state in
                state.hub.nudge()
                state.wakeOne()
            }
        }
    }

    var usage: (watcherCount: Int, byteCount: Int) { state.withLock { ($0.hub.count, $0.hub.byteCount) } }

    func add(_ filter: ChangeFilter, after position: Version?) throws(GridCacheError) -> ChangeHub.Key {
        guard let key = state.withLock({ $0.hub.add(filter, after: position) }) else {
            throw .tooManyWatchers(maximum: ChangeQuestion.maximumWatcherCount)
        }
        return key
    }

    func remove(_ key: ChangeHub.Key) { state.withLock { $0.hub.remove(key) } }

    /// Returns the position at which a watcher begins, once the owners log its changes; that takes a round trip or two.
    func begin(_ key: ChangeHub.Key, of cache: GridCache) async throws(GridCacheError) -> Version {
        guard let start = try await wait(for: key, of: cache, until: { $0.start(of: key) }) else {
            throw .cancelled(mayBeApplied: false)
        }
        return start
    }

    /// The watcher's next change, or `nil` when the task is cancelled; only one task at a time may call it for a watcher.
    func next(for key: ChangeHub.Key, of cache: GridCache) async throws(GridCacheError) -> ChangeRecord? {
        try await wait(for: key, of: cache) { $0.take(for: key) }
    }

    private func wait<Output: Sendable>(
        for key: ChangeHub.Key, of cache: GridCache, until take: @Sendable (inout ChangeHub) -> Output?
    ) async throws(GridCacheError) -> Output? {
        let alarm = Alarm()
        var hasWaited = false
        defer { if hasWaited { withdraw(alarm, of: key) } }
        while !Task.isCancelled {
            let wall = cache.wall
            let step = state.withLock { state -> Step<Output> in
                if state.hub.isRefused(key) { return .refused }
                if let output = take(&state.hub) { return .done(output) }
                if let question = state.hub.nextQuestion(at: wall) { return .ask(question) }
                state.sleepers[key] = alarm
                state.leader = state.leader ?? alarm
                return .sleep(isLeader: state.leader === alarm)
            }
            switch step {
            case .done(let output): return output
            case .refused: throw .tooManyWatchers(maximum: ChangeLog.maximumInterestCount)
            case .ask(let question):
                hasWaited = true
                do { try await ask(question, of: cache) } catch { if !error.isCancellation { throw error } }
            case .sleep(let isLeader):
                hasWaited = true
                if isLeader {
                    await cache.host.waitForInvalidation(alarm, atMost: ChangeHub.heartbeat)
                } else {
                    await alarm.wait()
                }
            }
        }
        return nil
    }

    private func ask(_ question: ChangeQuestion, of cache: GridCache) async throws(GridCacheError) {
        var page: ChangePage?
        defer {
            state.withLock { [page] state in
                for key in state.hub.receive(page) { state.sleepers[key]?.ring() }
            }
        }
        page = try await cache.sender.find(.changes(question)).changes
    }

    private func withdraw(_ alarm: Alarm, of key: ChangeHub.Key) {
        state.withLock { state in
            state.sleepers[key] = nil
            if state.leader === alarm { state.leader = nil }
            state.wakeOne()
        }
    }
}

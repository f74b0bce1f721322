private import GridCollections
internal import GridVersioning
private import Synchronization

/// Coalesces the callers of one namespace that wait for the same key, so that only the first of them talks to the cluster.
///
/// A caller competes for that role only for the key that is its `focus`. A result goes only to callers that had arrived when it
/// was last known to be current, so no caller gets a value that a change had replaced before its call.
final class Flights: Sendable {
    private struct State {
        var queues: [[UInt8]: ArraySlice<Caller>] = [:]
        /// The numbers of the loads that run without a lease, because the cluster cannot be reached.
        var unleased: [[UInt8]: UInt64] = [:]
        /// The error of each key's latest load on this member, with the token of its lease.
        var errors: [[UInt8]: (token: HybridTimestamp, error: any Error)] = [:]
        var refreshing: Set<[UInt8]> = []
        var tasks: [UInt64: Task<Void, Never>] = [:]

        func leader(of key: [UInt8]) -> Caller? { queues[key]?.first { $0.focus == key } }
    }

    private static let maximumErrorCount = 1_024

    private let state = Locked(State())
    private let numbers = Atomic<UInt64>(0)

    /// A number above that of every caller so far, and below that of every later one.
    func nextNumber() -> UInt64 { numbers.add(1, ordering: .sequentiallyConsistent).newValue }

    // MARK: Callers

    func add(_ caller: Caller, for keys: [[UInt8]]) {
        state.withLock { for key in keys { $0.queues[key, default: []].append(caller) } }
    }

    /// Sets the key for which a caller wants to talk to the cluster, and wakes the next caller of its former key.
    func focus(_ caller: Caller, on key: [UInt8]?) {
        state.withLock { state in
            let led = caller.focus.flatMap { state.leader(of: $0) === caller ? $0 : nil }
            caller.focus = key
            if let led, led != key { state.leader(of: led)?.wait.alarm.ring() }
        }
    }

    /// Whether a caller is to talk to the cluster about its keys; it is woken when that may have changed.
    func isTurn(of caller: Caller, for keys: [[UInt8]]) -> Bool {
        state.withLock { state in
            keys.allSatisfy {
                state.unleased[$0] == nil && (caller.focus != $0 || state.leader(of: $0) === caller)
            }
        }
    }

    func remove(_ caller: Caller, for keys: [[UInt8]]) {
        state.withLock { state in
            for key in keys {
                let wasLeader = caller.focus == key && state.leader(of: key) === caller
                guard var queue = state.queues.removeValue(forKey: key) else { continue }
                if queue.first === caller { queue.removeFirst() } else { queue.removeAll { $0 === caller } }
                if !queue.isEmpty { state.queues[key] = queue }
                if wasLeader { state.leader(of: key)?.wait.alarm.ring() }
            }
        }
    }

    /// Gives an outcome to the callers that arrived before `number`, and removes them.
    func share(_ outcome: Caller.Outcome, for key: [UInt8], before number: UInt64) {
        state.withLock { state in
            let leader = state.leader(of: key)
            guard let queue = state.queues.removeValue(forKey: key) else { return }
            for caller in queue where caller.number < number { caller.give(outcome, for: key) }
            let rest = queue.filter { $0.number >= number }
            if !rest.isEmpty { state.queues[key] = rest[...] }
            if let next = state.leader(of: key), next !== leader { next.wait.alarm.ring() }
        }
    }

    func wakeCallers(of key: [UInt8]) {
        state.withLock { for caller in $0.queues[key] ?? [] { caller.wait.alarm.ring() } }
    }

    // MARK: Errors

    /// Keeps the error of a load for the callers that arrive during its backoff; `nil` forgets it.
    func remember(_ error: (any Error)?, for key: [UInt8], token: HybridTimestamp) {
        state.withLock { state in
            state.errors[key] = error.map { (token, $0) }
            guard state.errors.count > Self.maximumErrorCount else { return }
            if let other = state.errors.keys.first(where: { $0 != key }) { state.errors[other] = nil }
        }
    }

    func error(for key: [UInt8], token: HybridTimestamp) -> (any Error)? {
        state.withLock { $0.errors[key] }.flatMap { $0.token == token ? $0.error : nil }
    }

    // MARK: Loads without a lease

    /// Registers a load without a lease for later callers to wait for; returns its number, or `nil` if one is running.
    func beginUnleased(for key: [UInt8]) -> UInt64? {
        state.withLock { state in
            guard state.unleased[key] == nil else { return nil }
            state.unleased[key] = nextNumber()
            return state.unleased[key]
        }
    }

    /// Whether no change of the key has overtaken that load.
    func isCurrent(unleased number: UInt64, for key: [UInt8]) -> Bool {
        state.withLock { $0.unleased[key] == number }
    }

    /// Wakes the waiters of a load without a lease that has ended or was overtaken, and passes them its error, if any.
    func endUnleased(_ number: UInt64, for key: [UInt8], error: (any Error)? = nil) {
        state.withLock { state in
            guard state.unleased[key] == number else { return }
            state.unleased[key] = nil
            for caller in state.queues[key] ?? [] {
                if let error { caller.noteFailure(error, for: key) } else { caller.wait.alarm.ring() }
            }
        }
    }

    // MARK: Tasks

    /// Registers a refresh of the key; returns `false` if one is running on this member already.
    func beginRefresh(of key: [UInt8]) -> Bool { state.withLock { $0.refreshing.insert(key).inserted } }

    func endRefresh(of keys: [[UInt8]]) { state.withLock { $0.refreshing.subtract(keys) } }

    /// Runs `body` in a task of its own, because a load must outlive the caller that began it.
    @discardableResult
    func run(on executor: (any TaskExecutor)? = nil, _ body: @escaping @Sendable () async -> Void) -> Task<
        Void, Never
    > {
        let number = nextNumber()
        return state.withLock { state in
            let task = Task(executorPreference: executor) {
                await body()
                self.state.withLock { $0.tasks[number] = nil }
            }
            state.tasks[number] = task
            return task
        }
    }

    var tasks: [Task<Void, Never>] { state.withLock { Array($0.tasks.values) } }
}

private import GridCollections
internal import GridDeterminism
private import Synchronization

/// The callers of one namespace that wait for keys in this process; of each key only the first one talks to the cluster.
///
/// A finding goes only to callers that had arrived when it was last known to be current. So none gets a value that a change has
/// replaced before its call.
final class Flights: Sendable {
    /// What a caller has to do.
    enum Role {
        case claim
        case follow
        /// To wait at most so long for a load without a lease.
        case awaitUnleased(for: Duration)
    }

    /// A load that runs without a lease, because the cluster cannot be reached.
    private struct Unleased {
        let number: UInt64
        let endsAt: WallTime
    }

    private struct State {
        var queues: [[UInt8]: ArraySlice<Caller>] = [:]
        var unleased: [[UInt8]: Unleased] = [:]
        var refreshing: Set<[UInt8]> = []
        var tasks: [UInt64: Task<Void, Never>] = [:]
    }

    private let state = Locked(State())
    private let numbers = Atomic<UInt64>(0)

    /// A number above that of every caller so far, and below that of every later one.
    func nextNumber() -> UInt64 { numbers.add(1, ordering: .sequentiallyConsistent).newValue }

    // MARK: Callers

    /// Queues a caller unless it is queued; it is woken when its role may have changed.
    func role(of caller: Caller, for key: [UInt8], at wall: WallTime) -> Role {
        state.withLock { state in
            if !caller.isQueued { state.queues[key, default: []].append(caller) }
            caller.isQueued = true
            guard state.queues[key]?.first === caller else { return .follow }
            guard let end = state.unleased[key]?.endsAt, wall < end else { return .claim }
            return .awaitUnleased(for: end.elapsed(since: wall))
        }
    }

    func remove(_ caller: Caller, for key: [UInt8]) {
        state.withLock { state in
            guard caller.isQueued, var queue = state.queues.removeValue(forKey: key) else { return }
            caller.isQueued = false
            if queue.first === caller {
                queue.removeFirst()
                queue.first?.alarm.ring()
            } else {
                queue.removeAll { $0 === caller }
            }
            if !queue.isEmpty { state.queues[key] = queue }
        }
    }

    /// Gives a finding to the callers that arrived before `number`.
    func share(_ finding: Finding, for key: [UInt8], before number: UInt64) {
        state.withLock { state in
            guard let queue = state.queues.removeValue(forKey: key) else { return }
            for caller in queue where caller.number < number {
                caller.isQueued = false
                caller.give(finding)
            }
            let rest = queue.filter(\.isQueued)
            guard let first = rest.first else { return }
            state.queues[key] = rest[...]
            if first !== queue.first { first.alarm.ring() }
        }
    }

    // MARK: Loads without a lease

    /// Lets later callers wait for such a load until `end`; returns its number, or `nil` if another one is under way.
    func beginUnleased(for key: [UInt8], at wall: WallTime, until end: WallTime) -> UInt64? {
        state.withLock { state in
            if let known = state.unleased[key], wall < known.endsAt { return nil }
            let number = nextNumber()
            state.unleased[key] = Unleased(number: number, endsAt: end)
            return number
        }
    }

    /// Whether nothing has overtaken that load.
    func isCurrent(unleased number: UInt64, for key: [UInt8]) -> Bool {
        state.withLock { $0.unleased[key]?.number == number }
    }

    /// The load has ended, or was overtaken.
    func endUnleased(_ number: UInt64, for key: [UInt8]) {
        state.withLock { state in
            guard state.unleased[key]?.number == number else { return }
            state.unleased[key] = nil
            state.queues[key]?.first?.alarm.ring()
        }
    }

    // MARK: Tasks

    /// Returns whether no other refresh of the key is under way here.
    func beginRefresh(of key: [UInt8]) -> Bool { state.withLock { $0.refreshing.insert(key).inserted } }

    func endRefresh(of keys: [[UInt8]]) { state.withLock { $0.refreshing.subtract(keys) } }

    /// Runs `body` in a task of its own, because a load must outlive the caller that began it.
    func run(_ body: @escaping @Sendable () async -> Void) {
        let number = nextNumber()
        state.withLock { state in
            state.tasks[number] = Task {
                await body()
                self.state.withLock { $0.tasks[number] = nil }
            }
        }
    }

    func waitForTasks() async {
        for task in state.withLock({ Array($0.tasks.values) }) { await task.value }
    }
}

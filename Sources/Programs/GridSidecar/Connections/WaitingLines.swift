private import GridCollections
import GridCommands
private import Synchronization

/// The blocked clients of a node, in the order in which they began to wait for each key; all loops share it.
///
/// A change wakes ("stirs") only the first client in line, and the next one when the first has left. The writer can wait until
/// the woken clients have retried, so that its next command sees the list as it would in Redis.
final class WaitingLines: Sendable {
    typealias Job = @Sendable () -> Void

    private struct Waiter {
        let awaited: Awaited
        let wake: Job
        var isStirred = false
    }

    private struct State {
        var waiters: [Int64: Waiter] = [:]
        /// The connections that wait for one key of one type.
        var lines: [Awaited: [Int64]] = [:]
        var watchers: [(remainingCount: Int, resume: Job)] = []
    }

    /// Under steady load some client is always retrying, so a writer waits for at most this many retries.
    private static var watchedAttemptCount: Int { 16 }

    private let state = Locked(State())
    private let stirredCount = Atomic(0)

    /// How many clients are blocked.
    var count: Int { state.withLock { $0.waiters.count } }

    /// Whether a client was woken and has not retried yet.
    var isStirring: Bool { stirredCount.load(ordering: .acquiring) > 0 }

    /// `wake` is called on any thread, and must be brief.
    func join(_ id: Int64, for awaited: Awaited, wake: @escaping Job) {
        state.withLock { state in
            state.waiters[id] = Waiter(awaited: awaited, wake: wake)
            for line in awaited.each { state.lines[line, default: []].append(id) }
        }
    }

    /// Reports a change of a key that the connection waits for, and wakes the connection if it is first in line.
    func stir(_ id: Int64, in line: Awaited) {
        state.withLock { state in
            if state.lines[line]?.first == id { stir(id, &state) }
        }
    }

    /// Records that a woken connection has retried and found nothing.
    func rest(_ id: Int64) {
        state.withLock { state in
            if state.waiters[id]?.isStirred == true { settle(id, &state) }
        }
    }

    func leave(_ id: Int64) {
        state.withLock { state in
            guard let waiter = state.waiters[id] else { return }
            for line in waiter.awaited.each {
                let wasFirst = state.lines[line]?.first == id
                state.lines[line]?.removeAll { $0 == id }
                guard let next = state.lines[line]?.first else {
                    state.lines[line] = nil
                    continue
                }
                if wasFirst { stir(next, &state) }
            }
            if waiter.isStirred { settle(id, &state) }
            state.waiters[id] = nil
        }
    }

    /// Calls `resume`, on any thread, once all woken clients have retried; returns `false`, and does not call it, if they already have.
    func whenAtRest(_ resume: @escaping Job) -> Bool {
        state.withLock { state in
            guard isStirring else { return false }
            state.watchers.append((Self.watchedAttemptCount, resume))
            return true
        }
    }

    private func stir(_ id: Int64, _ state: inout State) {
        if state.waiters[id]?.isStirred == false { stirredCount.add(1, ordering: .releasing) }
        state.waiters[id]?.isStirred = true
        state.waiters[id]?.wake()
    }

    private func settle(_ id: Int64, _ state: inout State) {
        state.waiters[id]?.isStirred = false
        let isAtRest = stirredCount.subtract(1, ordering: .releasing).newValue == 0
        for index in state.watchers.indices {
            state.watchers[index].remainingCount = isAtRest ? 0 : state.watchers[index].remainingCount - 1
            if state.watchers[index].remainingCount == 0 { state.watchers[index].resume() }
        }
        state.watchers.removeAll { $0.remainingCount == 0 }
    }
}

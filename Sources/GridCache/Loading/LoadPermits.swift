private import GridCollections

/// Limits how many loads of a namespace run at a time; callers get their permits in the order in which they asked.
final class LoadPermits: Sendable {
    private struct State {
        var takenCount = 0
        var queue: ArraySlice<Caller> = []
    }

    private let state = Locked(State())

    /// Takes a permit if one is free and nobody waits.
    func take(limit: Int?) -> Bool {
        state.withLock { state in
            guard limit.map({ state.takenCount < $0 && state.queue.isEmpty }) ?? true else { return false }
            state.takenCount += 1
            return true
        }
    }

    /// Waits for a permit; returns `false`, without one, when the caller has been given a finding meanwhile.
    func wait(for caller: Caller, limit: Int?) async throws -> Bool {
        state.withLock { $0.queue.append(caller) }
        defer { withdraw(caller) }
        while !caller.hasFinding {
            try caller.checkIsWaiting()
            let isTaken = state.withLock { state in
                guard state.queue.first === caller, state.takenCount < limit ?? .max else { return false }
                state.takenCount += 1
                return true
            }
            if isTaken { return true }
            await caller.alarm.wait()
        }
        return false
    }

    func giveBack() {
        state.withLock { state in
            state.takenCount -= 1
            state.queue.first?.alarm.ring()
        }
    }

    private func withdraw(_ caller: Caller) {
        state.withLock { state in
            guard state.queue.first === caller else { return state.queue.removeAll { $0 === caller } }
            state.queue.removeFirst()
            // A slice keeps what it has dropped.
            if state.queue.startIndex > state.queue.count { state.queue = Array(state.queue)[...] }
            state.queue.first?.alarm.ring()
        }
    }
}

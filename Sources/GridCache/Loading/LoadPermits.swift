private import GridCollections

/// Limits how many loads of a namespace run at a time; callers get their permits in the order of a queue.
final class LoadPermits: Sendable {
    private struct State {
        var takenCount = 0
        var queue: ArraySlice<TimedWait> = []
    }

    private let state = Locked(State())

    /// Takes a permit if one is free and nobody is queued before `wait`.
    func take(limit: Int?, for wait: TimedWait? = nil) -> Bool {
        state.withLock { state in
            if let limit {
                guard state.takenCount < limit, state.queue.first.map({ $0 === wait }) ?? true else {
                    return false
                }
            }
            state.takenCount += 1
            return true
        }
    }

    /// Queues a task, which is woken whenever it may get a permit until it withdraws; an urgent one goes first.
    func enqueue(_ wait: TimedWait, isUrgent: Bool) {
        state.withLock { $0.queue.insert(wait, at: isUrgent ? $0.queue.startIndex : $0.queue.endIndex) }
    }

    func withdraw(_ wait: TimedWait) {
        state.withLock { state in
            guard state.queue.first === wait else { return state.queue.removeAll { $0 === wait } }
            state.queue.removeFirst()
            // A slice keeps its dropped elements alive.
            if state.queue.startIndex > state.queue.count { state.queue = Array(state.queue)[...] }
            state.queue.first?.alarm.ring()
        }
    }

    func giveBack() {
        state.withLock { state in
            state.takenCount -= 1
            state.queue.first?.alarm.ring()
        }
    }
}

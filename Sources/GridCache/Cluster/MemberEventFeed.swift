private import GridCollections
internal import GridMembership

/// Delivers membership events to all listeners; usable from any thread.
final class MemberEventFeed: Sendable {
    private typealias Continuation = AsyncStream<GridCache.MemberEvent>.Continuation

    private struct State {
        var listeners: [(number: UInt64, continuation: Continuation)] = []
        var nextNumber: UInt64 = 0
        var isFinished = false
    }

    /// How many events are kept for a listener that is slow.
    private static let bufferedEventCount = 1_024

    private let state = Locked(State())

    func stream() -> AsyncStream<GridCache.MemberEvent> {
        let (stream, continuation) = AsyncStream.makeStream(
            of: GridCache.MemberEvent.self, bufferingPolicy: .bufferingNewest(Self.bufferedEventCount))
        let number = state.withLock { state -> UInt64? in
            guard !state.isFinished else { return nil }
            defer { state.nextNumber += 1 }
            state.listeners.append((state.nextNumber, continuation))
            return state.nextNumber
        }
        guard let number else {
            continuation.finish()
            return stream
        }
        continuation.onTermination = { [weak self] _ in
            self?.state.withLock { $0.listeners.removeAll { $0.number == number } }
        }
        return stream
    }

    func publish(_ change: MemberChange) {
        let listeners = state.withLock { $0.listeners }
        guard !listeners.isEmpty else { return }
        let event = GridCache.MemberEvent(change)
        for listener in listeners { listener.continuation.yield(event) }
    }

    func finish() {
        let listeners = state.withLock { state in
            state.isFinished = true
            return state.listeners
        }
        // Finish outside of the lock, because the termination handler of a stream takes it.
        for listener in listeners { listener.continuation.finish() }
    }
}

package import GridDeterminism

/// Checks that every operation is answered in time, whatever happens to other nodes.
package struct DeadlineChecker {
    private let readTimeout: Duration
    private let writeTimeout: Duration
    /// How late timers may be.
    private static let tolerance: Duration = .milliseconds(5)

    package init(readTimeout: Duration, writeTimeout: Duration) {
        self.readTimeout = readTimeout
        self.writeTimeout = writeTimeout
    }

    /// Looks at an operation that was answered at `end`, or has not been until then.
    ///
    /// `start`: since when its process has not been disturbed; unless given, an operation is excused that was disturbed at all.
    /// `timerDelay`: for how long the work of its thread has held up timers.
    package func check(
        _ operation: OperationRecord, since start: Instant? = nil, timerDelay: Duration = .zero,
        at end: Instant
    ) -> String? {
        guard start != nil || !operation.isExcused else { return nil }
        let limit = operation.kind == .read ? readTimeout : writeTimeout
        let elapsed = end.elapsed(
            since: min(max(operation.admittedAt ?? operation.begunAt, start ?? .zero), end))
        guard elapsed > limit + timerDelay + Self.tolerance else { return nil }
        let state = operation.answeredAt == nil ? "is still unanswered after" : "was answered after"
        return "operation \(operation.number) (\(operation.kind) of key-\(operation.key)) \(state) \(elapsed)"
    }
}

package import GridDeterminism
import GridNode
import GridReplication

/// Tells whether a transaction can rely on its key locks without renewing them.
package struct LockTimer: Sendable {
    /// Reads the monotonic clock.
    let now: @Sendable () -> Instant
    private let trustedTime: Duration

    /// Without a clock no time passes.
    package init(writeTimeout: Duration = .seconds(1), now: @escaping @Sendable () -> Instant = { .zero }) {
        self.now = now
        trustedTime = LockSpan.usual.trustedTime(writeTimeout: writeTimeout)
    }

    /// Whether the locks that were asked for at `start` are still certain to be held.
    func trustsLocks(askedForAt start: Instant?) -> Bool { start.map { now() < $0 + trustedTime } ?? false }
}

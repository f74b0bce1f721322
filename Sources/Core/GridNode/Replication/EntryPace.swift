import GridCollections
import GridDeterminism
private import Synchronization

/// Limits how many entries of slots a node sends, and how many it calls for, in all its data planes together.
///
/// Small entries cost CPU rather than bytes, and a limit on bytes would let a handoff of them take all CPUs from the clients. The planes
/// share the limit, because one of them may be the only one that has a handoff to do.
final class EntryPace: Sendable {
    private static let burst = Duration.milliseconds(100)

    private let limits = Locked(
        (sent: RateLimit(countPerSecond: 0, burst: burst), pulled: RateLimit(countPerSecond: 0, burst: burst))
    )

    /// Until when nothing may be sent, in nanoseconds; it is atomic so that each batch can read it without a lock.
    private let sendsAt = Atomic<UInt64>(0)

    func addPlane(entriesPerSecond: Int) {
        limits.withLock { limits in
            let rate = limits.sent.countPerSecond + entriesPerSecond
            let limit = RateLimit(countPerSecond: rate, burst: Self.burst)
            limits = (limit, limit)
        }
    }

    func maySend(at now: Instant) -> Bool { sendsAt.load(ordering: .relaxed) <= now.nanoseconds }

    func noteSent(_ count: Int, at now: Instant) {
        guard let pause = limits.withLock({ $0.sent.pause(afterSpending: count, at: now) }) else { return }
        sendsAt.max((now + pause).nanoseconds, ordering: .relaxed)
    }

    /// Counts received entries; returns how long the senders have to pause.
    func pause(afterPulling count: Int, at now: Instant) -> Duration? {
        limits.withLock { $0.pulled.pause(afterSpending: count, at: now) }
    }
}

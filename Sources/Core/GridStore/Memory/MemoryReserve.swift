import GridDeterminism
import Synchronization

/// The part of a store's memory limit that no shard has at the moment.
///
/// A shard that needs more than it has takes it from here, and what it does not need any more comes back with the next sweep.
final class MemoryReserve: Sendable {
    private let rest = Atomic<Int>(0)
    /// The overdrawn bytes that no writer has started to repay.
    private let overdraft = Atomic<Int>(0)
    /// The overdrawn bytes that could not be repaid since the reserve was last seen to be non-negative.
    private let unpaid = Atomic<Int>(0)

    /// When the oldest unread entries that a shard can spare were written, in milliseconds, as of the last sweep or loan.
    private let oldestUnread = Atomic<UInt64>(.max)
    private let owesUnread = Atomic(false)

    /// Whether some shard can spare unread entries that are more than twice as old as one written at `time`.
    func hasUnread(muchOlderThan time: WallTime, at now: WallTime) -> Bool {
        let oldest = oldestUnread.load(ordering: .relaxed)
        // The constant keeps the resolution of the clock from deciding.
        return oldest < time.milliseconds
            && .milliseconds(time.milliseconds - oldest) > now.elapsed(since: time) + .milliseconds(10)
    }

    func noteOldestUnread(_ time: WallTime?) {
        oldestUnread.store(time?.milliseconds ?? .max, ordering: .relaxed)
    }

    /// Notes that the next overdraft is to be repaid with the oldest unread entries.
    func oweUnread() { owesUnread.store(true, ordering: .relaxed) }

    func takeOwedUnread() -> Bool { owesUnread.exchange(false, ordering: .relaxed) }

    /// By how much the store exceeds its limit because nothing more could be evicted.
    var shortfall: Int { min(unpaid.load(ordering: .relaxed), max(0, -byteCount)) }

    func noteUnpaid(_ byteCount: Int) { unpaid.add(byteCount, ordering: .relaxed) }

    func forgetUnpaid() { unpaid.store(0, ordering: .relaxed) }

    /// How many bytes there are; below zero while shards have yet to make up for an overdraft or a lowered limit.
    var byteCount: Int { rest.load(ordering: .relaxed) }

    @inline(__always)
    var hasOverdraft: Bool { overdraft.load(ordering: .relaxed) != 0 }

    /// Takes `byteCount` bytes if there are so many; returns whether there were.
    func take(_ byteCount: Int) -> Bool {
        var current = rest.load(ordering: .relaxed)
        while current >= byteCount {
            let (isDone, latest) = rest.weakCompareExchange(
                expected: current, desired: current - byteCount, ordering: .relaxed)
            if isDone { return true }
            current = latest
        }
        return false
    }

    /// Takes `byteCount` bytes even if the reserve becomes negative, and records them as an overdraft.
    func overdraw(_ byteCount: Int) {
        add(-byteCount)
        // Release ordering, so that the thread that takes over the overdraft also sees the lowered reserve.
        overdraft.add(byteCount, ordering: .releasing)
    }

    /// Returns what was overdrawn since the last call; the caller has to repay it.
    func takeOverdraft() -> Int { overdraft.exchange(0, ordering: .acquiring) }

    /// Adds bytes, or takes them away whether or not they are there.
    func add(_ byteCount: Int) { rest.add(byteCount, ordering: .relaxed) }
}

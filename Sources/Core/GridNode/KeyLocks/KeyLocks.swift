private import GridCollections
import GridDeterminism
import GridIdentity
import GridVersioning
private import Synchronization

/// The keys that transactions over several primaries have locked at this node; all threads share it.
///
/// Requests that find a key locked queue for it, ordered by the time at which they began. The first in the queue is woken when
/// the key is free, and no younger transaction can take the key before it.
///
/// A transaction takes its locks before it reads the store, and a writer checks for locks under the shard lock or after its
/// write. So the holder sees every change that its lock did not stop.
package final class KeyLocks: Sendable {
    private struct Lock: Sendable {
        var holder: UInt64 = 0
        /// When the lock times out; zero once it is released, or another request has used the key after the timeout.
        var end = Instant.zero
        /// The oldest comes first.
        var queue: [(waiter: LockWaiter, since: Instant)] = []

        func hasWaiter(olderThan start: Instant) -> Bool { queue.first.map { $0.since < start } ?? false }

        func isObsolete(at now: Instant) -> Bool {
            (end == .zero || end + KeyLocks.memory <= now) && queue.isEmpty
        }
    }

    private struct Grants: Sendable {
        /// Whether the node is about to resign.
        var isClosed = false
        /// For each slot, when its last lock times out; empty until there is one.
        var slotEnds: [Instant] = []
    }

    /// How long a lock is remembered after it has timed out, in case its holder is only slow.
    private static var memory: Duration { .seconds(5) }

    private let locks = FilteredTable<Lock>()
    /// The mutex around this also makes the locking of several keys atomic.
    private let grants = Locked(Grants())
    private let woken = Locked<[LockWaiter]>([])
    private let hasWoken = Atomic(false)
    private let origin: OriginTag
    private let holderCount = Atomic<UInt32>(0)

    init(origin: OriginTag) { self.origin = origin }

    /// Makes the identifier under which one transaction that begins at this node holds its locks.
    package func makeHolder() -> UInt64 {
        UInt64(origin.rawValue | 1) << 32 | UInt64(holderCount.wrappingAdd(1, ordering: .relaxed).newValue)
    }

    var isEmpty: Bool { locks.count == 0 }

    func mayHoldAny(in slot: KeySlot, at now: Instant) -> Bool {
        !isEmpty && grants.withLock { !$0.slotEnds.isEmpty && now < $0.slotEnds[Int(slot.index)] }
    }

    /// Whether a transaction other than `holder` has locked the key; the call ends such a lock if it has timed out.
    @inline(never)
    func blocks(_ key: Span<UInt8>, against holder: UInt64 = 0, at now: Instant) -> Bool {
        let hash = NearCache.hash(of: key)
        guard locks.mayContain(hash) else { return false }
        var isHeld = false
        locks.update(hash) { lock in
            guard let end = lock?.end, lock?.holder != holder else { return }
            if now < end { isHeld = true } else { lock?.end = .zero }
        }
        return isHeld
    }

    /// Whether no other request has used the keys since `holder` locked them, even if the locks have timed out.
    func areUndisturbed(_ keys: [[UInt8]], for holder: UInt64) -> Bool {
        holdsAll(of: keys, for: holder, at: .zero)
    }

    func holdsAll(of keys: [[UInt8]], for holder: UInt64, at now: Instant) -> Bool {
        keys.allSatisfy {
            locks[NearCache.hash(of: $0.span)].map { $0.holder == holder && now < $0.end } ?? false
        }
    }

    /// Whether `holder` has each key, or nobody has it or has waited for it since before `start`.
    func areFree(_ keys: [[UInt8]], for holder: UInt64, waitingSince start: Instant, at now: Instant) -> Bool
    {
        keys.allSatisfy { isFree(NearCache.hash(of: $0.span), for: holder, waitingSince: start, at: now) }
    }

    private func isFree(_ hash: UInt64, for holder: UInt64, waitingSince start: Instant, at now: Instant)
        -> Bool
    {
        guard let lock = locks[hash] else { return true }
        return now < lock.end ? lock.holder == holder : !lock.hasWaiter(olderThan: start)
    }

    /// Locks all keys until `end`, or none; returns whether it did.
    func take(
        _ keys: [[UInt8]], for holder: UInt64, waitingSince start: Instant, until end: Instant,
        at now: Instant
    ) -> Bool {
        let hashes = keys.map { NearCache.hash(of: $0.span) }
        return grants.withLock { grants in
            guard !grants.isClosed || locks.values.contains(where: { $0.holder == holder && now < $0.end })
            else {
                return false
            }
            guard hashes.allSatisfy({ isFree($0, for: holder, waitingSince: start, at: now) }) else {
                return false
            }
            if grants.slotEnds.isEmpty { grants.slotEnds = Array(repeating: .zero, count: KeySlot.count) }
            for (key, hash) in zip(keys, hashes) {
                let slot = Int(KeySlot(of: key.span).index)
                grants.slotEnds[slot] = max(grants.slotEnds[slot], end)
                locks.update(hash) {
                    $0 = Lock(holder: holder, end: end, queue: $0?.queue ?? [])
                }
            }
            return true
        }
    }

    /// Refuses new holders from now on, and returns whether all locks have ended: locks do not move to the next primary.
    func close(at now: Instant) -> Bool {
        grants.withLock { grants in
            grants.isClosed = true
            return locks.values.allSatisfy { $0.end <= now }
        }
    }

    /// Queues a request that began at `start` and was stopped by a lock; a waiter that is queued already keeps its place.
    ///
    /// The waiter loses its places in the slots above the lowest locked one, because the holder of that may be waiting for them.
    ///
    /// - Returns: when the first lock of that slot times out, `distantFuture` if there are only older waiters, and `nil` if nothing
    ///   is in its way any more, so that nobody will wake it.
    func enqueue(_ waiter: LockWaiter, for keys: [[UInt8]], since start: Instant, at now: Instant) -> Instant?
    {
        let locked = keys.filter { blocks($0.span, at: now) }
        guard let slot = (locked.isEmpty ? keys : locked).map({ KeySlot(of: $0.span) }).min() else {
            return nil
        }
        dequeue(waiter, from: keys.filter { slot < KeySlot(of: $0.span) }, at: now)
        var end: Instant?
        for key in keys where KeySlot(of: key.span) <= slot {
            locks.update(NearCache.hash(of: key.span)) { held in
                var lock = held.take() ?? Lock()
                if KeySlot(of: key.span) == slot, now < lock.end || lock.hasWaiter(olderThan: start) {
                    end = min(end ?? .distantFuture, now < lock.end ? lock.end : .distantFuture)
                }
                if !lock.queue.contains(where: { $0.waiter == waiter }) {
                    let place = lock.queue.firstIndex { start < $0.since } ?? lock.queue.count
                    lock.queue.insert((waiter, start), at: place)
                }
                held = lock
            }
        }
        return end
    }

    /// Removes a waiter that has had its turn, or has given up.
    func dequeue(_ waiter: LockWaiter, from keys: [[UInt8]], at now: Instant) {
        change(keys, at: now) { lock in
            let wasFirst = lock.queue.first?.waiter == waiter
            lock.queue.removeAll { $0.waiter == waiter }
            return wasFirst
        }
    }

    func release(_ keys: [[UInt8]], of holder: UInt64, at now: Instant) {
        change(keys, at: now) { lock in
            if lock.holder == holder { lock.end = .zero }
            return lock.holder == holder
        }
    }

    /// Moves the waiters whose turn has come into `waiters`; the caller must notify their data planes.
    func takeWoken(into waiters: inout [LockWaiter]) {
        guard hasWoken.load(ordering: .acquiring) else { return }
        waiters += woken.withLock {
            hasWoken.store(false, ordering: .releasing)
            return exchange(&$0, with: [])
        }
    }

    /// `body` returns whether it may have cleared the way for the first waiter.
    private func change(_ keys: [[UInt8]], at now: Instant, _ body: (inout Lock) -> Bool) {
        var next: [LockWaiter] = []
        for key in keys {
            let hash = NearCache.hash(of: key.span)
            guard locks.mayContain(hash) else { continue }
            locks.update(hash) { held in
                guard var lock = held.take() else { return }
                if body(&lock), lock.end <= now, let first = lock.queue.first?.waiter, first != next.last {
                    next.append(first)
                }
                if !lock.isObsolete(at: now) { held = lock }
            }
        }
        guard !next.isEmpty else { return }
        woken.withLock {
            $0 += next
            hasWoken.store(true, ordering: .releasing)
        }
    }

    func expire(at now: Instant) { locks.removeAll { $0.isObsolete(at: now) } }
}

import GridCollections
import GridDeterminism
import GridReplication

/// Identifies a request that waits for a key lock, uniquely among all data planes of a node.
package struct LockWaiter: Hashable, Sendable {
    /// The number of its data plane.
    package let plane: Int
    let ticket: UInt64
}

/// The requests of one data plane that are queued in the ``KeyLocks``.
///
/// A request keeps its place in the queue during its turn, so it loses nothing if a lock stops it again. It also gets a turn
/// without being woken: when the lock times out, and after each `interval`, because its deadline may have passed or its slot may
/// have a new primary.
struct LockWaits: ~Copyable {
    private struct Wait: Sendable {
        let keys: [[UInt8]]
        /// `nil` while the request has its turn.
        var forwarded: ForwardedRequest?
        var dueAt = Instant.distantFuture
    }

    private typealias Key = GenerationalTable<Wait>.Key

    /// How soon a request asks again about a lock at a former primary, whose end wakes nobody.
    private static let pollInterval = Duration.milliseconds(4)

    private let locks: KeyLocks
    private let plane: Int
    private let interval: Duration
    private var waits = GenerationalTable<Wait>()
    private var timetable = Timetable<Key>()

    init(for locks: KeyLocks, plane: Int, interval: Duration) {
        self.locks = locks
        self.plane = plane
        self.interval = interval
    }

    var count: Int { waits.count }

    var nextDeadline: Instant { timetable.next }

    /// Queues a request that a lock has stopped; unless it asks for locks itself, it goes before all those that do.
    mutating func add(_ forwarded: consuming ForwardedRequest, isLockedElsewhere: Bool, at now: Instant) {
        let (keys, former) = (forwarded.operation.keys, forwarded.lockTicket.map(Key.init))
        let key = former.flatMap { waits.contains($0) ? $0 : nil } ?? waits.insert(Wait(keys: keys))
        forwarded.lockTicket = key.rawValue
        // A request that takes no lock delays nobody, and would time out behind a few transactions that each wait for a slow member.
        let start = forwarded.operation.locking?.act.takesLocks == true ? forwarded.beganAt : .zero
        let end = locks.enqueue(
            LockWaiter(plane: plane, ticket: key.rawValue), for: keys, since: start, at: now)
        let pause = isLockedElsewhere ? Self.pollInterval : .milliseconds(1)
        let dueAt = min(end ?? now + pause, now + interval, forwarded.endsAt)
        waits[key] = Wait(keys: keys, forwarded: forwarded, dueAt: dueAt)
        timetable.add(key, at: dueAt)
    }

    /// Returns a waiter whose time for another turn has come.
    mutating func takeDue(at now: Instant) -> LockWaiter? {
        while let key = timetable.takeDue(at: now) {
            guard waits.read(key, { $0.dueAt <= now }) == true else { continue }
            return LockWaiter(plane: plane, ticket: key.rawValue)
        }
        return nil
    }

    /// Returns the request of a waiter, unless it has ended; the caller must call ``endTurn(of:at:)`` afterwards.
    mutating func beginTurn(of waiter: LockWaiter) -> ForwardedRequest? {
        precondition(waiter.plane == plane, "plane \(plane) is told of a waiter of plane \(waiter.plane)")
        return waits.update(Key(rawValue: waiter.ticket)) { $0.forwarded.take() } ?? nil
    }

    /// Takes the waiter out of its queues, unless its request was added again.
    mutating func endTurn(of waiter: LockWaiter, at now: Instant) {
        let key = Key(rawValue: waiter.ticket)
        guard waits.read(key, { $0.forwarded == nil }) == true, let wait = waits.remove(key) else { return }
        locks.dequeue(waiter, from: wait.keys, at: now)
        timetable.skip { [waits] in !waits.contains($0) }
    }
}

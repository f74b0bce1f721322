private import GridCollections
internal import GridDeterminism
internal import GridNode
internal import GridSimulatedCluster

/// A simulated cluster behind a lock, with the virtual-time timers of the library code that runs outside the simulation.
final class SharedWorld: Sendable {
    private struct Timer {
        let dueAt: Instant
        let body: @Sendable () -> Void
    }

    private struct Timers {
        var pending: [UInt64: Timer] = [:]
        var nextNumber: UInt64 = 0
        /// A lower bound on the deadlines of the pending timers.
        var earliest = Instant.distantFuture
        var sleeperCount = 0
    }

    private let world: Locked<SimulatedCluster>
    private let timers = Locked(Timers())

    init(
        hosting members: [(settings: MemberSettings, zone: String)],
        network: GridSimulatedCluster.NetworkConditions, seed: UInt64
    ) {
        world = Locked(SimulatedCluster(ClusterLayout(members: members, network: network), seed: seed))
    }

    /// Calls `body` with exclusive access to the cluster; `body` must not call back into this object.
    ///
    /// Timers that have come due meanwhile fire afterwards.
    func use<Result, Failure: Error>(
        _ body: (borrowing SimulatedCluster) throws(Failure) -> sending Result
    ) throws(Failure) -> sending Result {
        defer { fireTimers() }
        return try world.withLock { (world) throws(Failure) in try body(world) }
    }

    /// Lets time pass until `end` or until `isDone`, and fires each timer on time, since it may end the wait.
    func live(until end: Instant, orUntil isDone: (borrowing SimulatedCluster) -> Bool) {
        // Each round reaches the end or a timer.
        while true {
            let stop = min(end, timers.withLock { $0.pending.isEmpty ? end : $0.earliest })
            let isOver = use { world in
                let cluster = copy world
                return cluster.live(until: stop) { isDone(cluster) } || cluster.now >= end
            }
            if isOver { return }
        }
    }

    /// Calls `body` after `delay` in virtual time; returns a closure that cancels the call.
    func schedule(after delay: Duration, _ body: @escaping @Sendable () -> Void) -> @Sendable () -> Void {
        let dueAt = world.withLock { $0.now } + delay
        let number = timers.withLock { timers in
            timers.nextNumber += 1
            timers.pending[timers.nextNumber] = Timer(dueAt: dueAt, body: body)
            timers.earliest = min(timers.earliest, dueAt)
            return timers.nextNumber
        }
        return { [weak self] in self?.timers.withLock { $0.pending[number] = nil } }
    }

    /// Whether a task is waiting for an invalidation, which arrives only while another task advances virtual time.
    var hasSleepers: Bool { timers.withLock { $0.sleeperCount > 0 } }

    func countSleepers(by step: Int) { timers.withLock { $0.sleeperCount += step } }

    private func fireTimers() {
        guard timers.withLock({ !$0.pending.isEmpty }) else { return }
        let now = world.withLock { $0.now }
        let due = timers.withLock { timers -> [Timer] in
            guard timers.earliest <= now else { return [] }
            let due = timers.pending.filter { $0.value.dueAt <= now }.sorted {
                ($0.value.dueAt, $0.key) < ($1.value.dueAt, $1.key)
            }
            for (number, _) in due { timers.pending[number] = nil }
            timers.earliest = timers.pending.values.map(\.dueAt).min() ?? .distantFuture
            return due.map(\.value)
        }
        for timer in due { timer.body() }
    }
}

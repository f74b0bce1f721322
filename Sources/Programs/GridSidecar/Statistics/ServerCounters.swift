private import GridCollections
import GridMonitoring
private import Synchronization

/// The counters behind ``ServerStatistics``, shared by all loops, and how many clients there may be.
final class ServerCounters: Sendable {
    private let maximum: Atomic<Int>
    private let connected = Atomic<Int>(0)
    private let accepted = Atomic<UInt64>(0)
    /// How many rejected connections are lingering so that their clients can read the error.
    private let turnedAway = Atomic<Int>(0)
    private let rejected = Atomic<UInt64>(0)
    private let backlogOverflows = Atomic<UInt64>(0)
    private let loops = Locked<[LoopTraffic]>([])

    init(maximumClientCount: Int) { maximum = Atomic(maximumClientCount) }

    /// The limit on connected clients; lowering it disconnects no client.
    var maximumClientCount: Int {
        get { maximum.load(ordering: .relaxed) }
        set { maximum.store(newValue, ordering: .relaxed) }
    }

    /// Counts a new client, unless the limit is reached.
    ///
    /// - Returns: the client's ID, unique in this process; `nil` if the client is rejected.
    func admitClient() -> UInt64? {
        guard connected.wrappingAdd(1, ordering: .relaxed).newValue <= maximumClientCount else {
            connected.wrappingSubtract(1, ordering: .relaxed)
            rejected.wrappingAdd(1, ordering: .relaxed)
            return nil
        }
        return accepted.wrappingAdd(1, ordering: .relaxed).newValue
    }

    /// Counts a rejected connection as lingering; returns `false` if `maximum` of them already are.
    func beginTurningAway(maximum: Int) -> Bool {
        guard turnedAway.wrappingAdd(1, ordering: .relaxed).newValue <= maximum else {
            turnedAway.wrappingSubtract(1, ordering: .relaxed)
            return false
        }
        return true
    }

    func endTurningAway() {
        turnedAway.wrappingSubtract(1, ordering: .relaxed)
    }

    func clientLeft() {
        connected.wrappingSubtract(1, ordering: .relaxed)
    }

    func countBacklogOverflow() {
        backlogOverflows.wrappingAdd(1, ordering: .relaxed)
    }

    /// Counters for one more loop.
    func addLoop() -> LoopTraffic {
        let traffic = LoopTraffic()
        loops.withLock { $0.append(traffic) }
        return traffic
    }

    var statistics: ServerStatistics {
        var statistics = ServerStatistics()
        statistics.connectedClientCount = connected.load(ordering: .relaxed)
        statistics.acceptedClientCount = accepted.load(ordering: .relaxed)
        statistics.rejectedClientCount = rejected.load(ordering: .relaxed)
        statistics.backlogOverflowCount = backlogOverflows.load(ordering: .relaxed)
        for traffic in loops.withLock({ $0 }) { traffic.add(to: &statistics) }
        return statistics
    }
}

import GridCommands
import GridDeterminism
import GridMonitoring
import GridRuntime

/// The connections of one event loop, which are checked periodically for stalls and idleness.
///
/// Confined to the thread of its loop, except for the statistics.
final class ConnectionRoster: @unchecked Sendable {
    // `@unchecked Sendable`: a reference may be kept anywhere, but every use happens on the loop's thread, as the timer checks.
    // The tallies are constants and are `Sendable` themselves.

    /// The interval between checks; a client that is stalled at two in a row is disconnected, which takes under ten seconds.
    private static let period = Duration.seconds(4)

    /// The shortest delay before paused connections are resumed, so that many of them cannot keep the loop busy rechecking.
    private static let minimumPause = Duration.milliseconds(10)

    /// How many times a connection that is sent away may be found busy, at intervals of 5 ms, before its input is cut off.
    private static let maximumBusyCount = 20

    /// How long a client that follows a switch by itself may keep its connection to the former master.
    private static let switchingTime = Duration.milliseconds(1_500)

    let loop: EventLoop
    let traffic: LoopTraffic
    let budget: BufferBudget
    let turns: ReadTurns
    let yielded: YieldedConnections
    /// How much room each of the three buffers of a connection may keep for its next request.
    private(set) var keptByteCount = 0
    /// Whether the budget has been exhausted since the heap was last trimmed.
    var wasShort = false
    private let loopCount: Int
    private let redisTally = CommandTally(for: .redis) { SystemClock().monotonic }
    private let memcachedTally = CommandTally(for: .memcached) { SystemClock().monotonic }
    private let sentinelTally = CommandTally(for: .sentinel)
    private var connections: [Int64: RESPConnection] = [:]
    private var timer: LoopTimer?
    private var audit: ReplicationAudit?
    /// Set by the first job that the roster submits to its loop, which precedes every connection.
    private(set) weak var stalls: StallAlarm?
    /// Fires when paused connections should recheck whether they still have to wait.
    private var pauseTimer: LoopTimer?
    private var resumesAt = Instant.distantFuture

    init(on loop: EventLoop, of loopCount: Int, within budget: BufferBudget, traffic: LoopTraffic) {
        self.loopCount = loopCount
        self.budget = budget
        turns = ReadTurns(on: loop, within: budget)
        yielded = YieldedConnections(on: loop)
        self.loop = loop
        self.traffic = traffic
        loop.submit { [self] in
            let alarm = StallAlarm(on: loop) { [self] stall in
                for connection in connections.values { connection.doubtInput(after: stall) }
            }
            stalls = alarm
        }
    }

    /// Where the commands of clients that speak `dialect` are counted.
    func tally(of dialect: ClientDialect) -> CommandTally {
        switch dialect {
        case .redis: redisTally
        case .memcached: memcachedTally
        case .sentinel: sentinelTally
        }
    }

    /// The command statistics of this loop's Redis and memcached clients; safe to read from any thread.
    ///
    /// Commands with the same name in both protocols are counted together.
    var commandStatistics: CommandStatistics {
        var statistics = redisTally.statistics
        statistics.add(memcachedTally.statistics)
        return statistics
    }

    /// The command statistics by family, which `CONFIG RESETSTAT` does not reset.
    var families: [[CommandFamily: FamilyCounts]] { [redisTally.families, memcachedTally.families] }

    func resetCommandStatistics() {
        redisTally.reset()
        memcachedTally.reset()
    }

    func insert(_ connection: RESPConnection) {
        connections[connection.id] = connection
        shareRoom()
        guard timer == nil else { return }
        let timer = LoopTimer(on: loop)
        timer.onFire = { [unowned self] in lookAtAll() }
        timer.arm(at: SystemClock().monotonic + Self.period)
        self.timer = timer
        audit = ReplicationAudit(on: loop) { [unowned self] in Array(connections.values) }
    }

    func remove(_ connection: RESPConnection) {
        connections[connection.id] = nil
        guard connections.isEmpty else { return shareRoom() }
        trimAfterShortage()
        timer?.onFire = nil
        timer?.close()
        timer = nil
        audit.take()?.end()
        endWaiting()
    }

    /// Resumes all paused connections after `delay` at the latest; those that still have to wait call this again.
    func resumeAll(after delay: Duration) {
        let due = SystemClock().monotonic + max(delay, Self.minimumPause)
        guard due < resumesAt else { return }
        resumesAt = due
        let timer = pauseTimer ?? LoopTimer(on: loop)
        timer.onFire = { [unowned self] in resumeAll() }
        timer.arm(at: due)
        pauseTimer = timer
    }

    /// Resumes all paused connections now.
    func resumeAll() {
        endWaiting()
        // In random order, because the first ones may use up the buffers that all are waiting for.
        for connection in connections.values.filter(\.isPaused).shuffled() { connection.resumeAfterPause() }
    }

    private func endWaiting() {
        pauseTimer?.onFire = nil
        pauseTimer?.close()
        pauseTimer = nil
        resumesAt = .distantFuture
    }

    /// Polls `isClosing`, and once it returns `true`, closes each connection that is between two requests.
    func dismissAll(when isClosing: @escaping @Sendable () -> Bool) {
        if isClosing() {
            for connection in Array(connections.values) { connection.dismiss() }
        }
        // The polling ends when the loop stops.
        _ = loop.schedule(after: .milliseconds(5)) { [self] in if $0 { dismissAll(when: isClosing) } }
    }

    /// Closes these connections now, or later if their clients follow a switch by themselves; returns the IDs of those.
    func sendAway(_ ids: [Int64]) -> [Int64] {
        let later = ids.filter { connections[$0]?.followsSwitch == true }
        close(Array(Set(ids).subtracting(later)))
        if !later.isEmpty {
            _ = loop.schedule(after: Self.switchingTime) { [self] in if $0 { close(later) } }
        }
        return later
    }

    /// Closes these connections, each at a pause of its client if there soon is one.
    ///
    /// A client resends a whole pipeline if it misses some of the replies, so the end should not fall within one.
    private func close(_ ids: [Int64], busyCount: Int = 0) {
        let isUrgent = busyCount == Self.maximumBusyCount
        for id in ids { connections[id]?.sendAway(isUrgent: isUrgent) }
        let busy = ids.filter { connections[$0] != nil }
        guard !busy.isEmpty, !isUrgent else { return }
        _ = loop.schedule(after: .milliseconds(5)) { [self] in
            if $0 { close(busy, busyCount: busyCount + 1) }
        }
    }

    func followUsers() { for connection in Array(connections.values) { connection.followUsers() } }

    func connection(withID id: Int64) -> RESPConnection? { connections[id] }

    /// The connections that match `selection`, oldest first.
    func connections(in selection: ClientSelection) -> [RESPConnection] {
        connections.values.filter { $0.isIncluded(in: selection) }.sorted { $0.id < $1.id }
    }

    private func lookAtAll() {
        timer?.arm(at: SystemClock().monotonic + Self.period)
        for connection in Array(connections.values) { connection.look() }
        trimAfterShortage()
    }

    private func shareRoom() {
        keptByteCount = max(
            budget.limitInBytes / (3 * loopCount * connections.count), 1 << 10)
    }

    private func trimAfterShortage() {
        if !budget.isExhausted, exchange(&wasShort, with: false) { loop.trimHeap() }
    }
}

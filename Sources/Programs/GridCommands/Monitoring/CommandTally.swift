import GridCollections
package import GridDeterminism
private import Synchronization

/// What the clients of one loop have asked, command by command, and which errors they got.
///
/// Calls are counted and measured one by one. A ``KeyedCommand`` mostly takes hardly longer than two looks at the clock, so these are
/// measured in samples: of those that begin in one millisecond the first is measured, and the others count as much.
///
/// The thread of the loop counts; any thread may read.
package final class CommandTally: Sendable {
    /// What is known of one command.
    private struct Row: ~Copyable {
        let callCount = Atomic<UInt64>(0)
        let nanoseconds = Atomic<UInt64>(0)
        let rejectedCount = Atomic<UInt64>(0)
        let failedCount = Atomic<UInt64>(0)
        /// How long the latest plain call took that was measured.
        let sampleInNanoseconds = Atomic<UInt64>(0)
        /// The millisecond in which the latest plain call began that was to be measured.
        let sampledAt = Atomic<UInt64>(0)
    }

    let table: CommandTable
    let clock: @Sendable () -> Instant
    /// One for each ``CommandPlace/number``.
    private let rows = InlineArray<336, Row> { _ in Row() }
    /// The errors; nothing is known of the commands here.
    private let errors = Locked(CommandStatistics())
    /// How long the calls took that were measured, like ``rows``.
    private let latencies = Locked([LatencyCounts?]())
    private let isTrackingLatencies = Atomic(true)

    /// Begins to count; `clock` tells how long calls take, and without one they take no time.
    package init(for dialect: ClientDialect, clock: @escaping @Sendable () -> Instant = { .zero }) {
        table = .of(dialect)
        self.clock = clock
        precondition(table.rows.count < rows.count, "\(table.rows.count) commands do not fit into the tally")
        latencies.withLock { [count = rows.count] in $0 = Array(repeating: nil, count: count) }
    }

    // MARK: The loop's thread

    /// When a plain call begins, if it is to be measured.
    @inline(__always)
    func startOfPlainCall(of command: CommandPlace, at now: WallTime) -> Instant? {
        let sampledAt = rows[Int(command.number)].sampledAt.load(ordering: .relaxed)
        guard sampledAt != now.milliseconds else { return nil }
        rows[Int(command.number)].sampledAt.store(now.milliseconds, ordering: .relaxed)
        return clock()
    }

    /// Counts plain calls that were carried out together.
    @inline(__always)
    func countPlainCalls(_ count: Int, of command: CommandPlace, since start: Instant?) {
        let count = UInt64(count)
        if let start { takeSample(of: command, count: count, since: start) }
        let sample = rows[Int(command.number)].sampleInNanoseconds.load(ordering: .relaxed)
        rows[Int(command.number)].nanoseconds.increase(by: sample * count)
        rows[Int(command.number)].callCount.increase(by: count)
    }

    @inline(never)
    private func takeSample(of command: CommandPlace, count: UInt64, since start: Instant) {
        let duration = clock().elapsed(since: start).wholeNanoseconds / count
        rows[Int(command.number)].sampleInNanoseconds.store(duration, ordering: .relaxed)
        note(duration, of: command)
    }

    /// Counts a call that has ended.
    func countCall(of command: CommandPlace, since start: Instant) {
        let duration = clock().elapsed(since: start).wholeNanoseconds
        rows[Int(command.number)].nanoseconds.increase(by: duration)
        note(duration, of: command)
        rows[Int(command.number)].callCount.increase(by: 1)
    }

    /// Counts a call that is carried out later, as a part of another one.
    func countQueuedCall(of command: CommandPlace) { rows[Int(command.number)].callCount.increase(by: 1) }

    /// Counts an error with which a command was answered; `isRejected` when it had not even begun.
    func countError(_ kind: String, of command: CommandPlace, isRejected: Bool) {
        if isRejected {
            rows[Int(command.number)].rejectedCount.increase(by: 1)
        } else {
            rows[Int(command.number)].failedCount.increase(by: 1)
        }
        errors.withLock { $0.addErrors(1, of: kind) }
    }

    /// Begins from zero.
    package func reset() {
        for index in rows.indices {
            rows[index].callCount.store(0, ordering: .relaxed)
            rows[index].nanoseconds.store(0, ordering: .relaxed)
            rows[index].rejectedCount.store(0, ordering: .relaxed)
            rows[index].failedCount.store(0, ordering: .relaxed)
        }
        errors.withLock { $0 = CommandStatistics() }
        latencies.withLock { $0 = $0.map { _ in nil } }
        sampleAnew()
    }

    @inline(never)
    private func note(_ nanoseconds: UInt64, of command: CommandPlace) {
        guard tracksLatencies else { return }
        latencies.withLock { latencies in
            var counts = latencies[Int(command.number)].take() ?? LatencyCounts()
            counts.add(nanoseconds: nanoseconds)
            latencies[Int(command.number)] = counts
        }
    }

    // MARK: Any thread

    /// Whether it is kept how the times of calls are distributed.
    package var tracksLatencies: Bool {
        get { isTrackingLatencies.load(ordering: .relaxed) }
        set {
            isTrackingLatencies.store(newValue, ordering: .relaxed)
            sampleAnew()
        }
    }

    /// Has the next plain call of each command measured.
    private func sampleAnew() {
        for index in rows.indices { rows[index].sampledAt.store(0, ordering: .relaxed) }
    }

    /// Everything that was counted since the beginning, or since the last ``reset()``.
    package var statistics: CommandStatistics {
        var statistics = errors.withLock { $0 }
        for (index, command) in table.rows.enumerated() {
            let number = Int(CommandPlace(row: index).number)
            let counts = CommandCounts(
                callCount: rows[number].callCount.load(ordering: .relaxed),
                nanoseconds: rows[number].nanoseconds.load(ordering: .relaxed),
                rejectedCount: rows[number].rejectedCount.load(ordering: .relaxed),
                failedCount: rows[number].failedCount.load(ordering: .relaxed))
            statistics.add(counts, of: command.name)
            statistics.latencies[command.name] = latencies.withLock { $0[number] }
        }
        return statistics
    }
}

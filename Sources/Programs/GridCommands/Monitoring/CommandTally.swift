import GridCollections
package import GridDeterminism
package import GridMonitoring
private import Synchronization

/// Counts the calls, durations and errors of each command for the clients of one event loop.
///
/// Calls are counted and timed individually, except *plain calls*: those of a ``KeyedCommand``, which usually take little longer than two
/// clock reads. Of the plain calls of a command in one millisecond only the first is timed, and the others count with its duration.
/// A command whose cost depends on what its key holds is always measured.
///
/// The thread of the loop counts; any thread may read.
package final class CommandTally: Sendable {
    /// What is known of one command.
    private struct Row: ~Copyable {
        let callCount = Atomic<UInt64>(0)
        let nanoseconds = Atomic<UInt64>(0)
        let rejectedCount = Atomic<UInt64>(0)
        let failedCount = Atomic<UInt64>(0)
        /// The duration of the latest plain call that was timed.
        let sampleInNanoseconds = Atomic<UInt64>(0)
        /// The millisecond in which the latest plain call began that was to be measured.
        let sampledAt = Atomic<UInt64>(0)
        /// When that call began by ``clock``, in nanoseconds.
        let sampleBeganAt = Atomic<UInt64>(0)
        let isAlwaysMeasured = Atomic(false)
        /// For a command that is always timed: the time in nanoseconds from which the next quick call goes into the histograms.
        let nextSampleAt = Atomic<UInt64>(0)
    }

    /// What the timed calls go into; one lock guards both, since every sample takes it.
    private struct Timings: Sendable {
        var ledger: FamilyLedger
        /// The histogram of each command, indexed like ``rows``.
        var latencies: [LatencyCounts?]
    }

    let table: CommandTable
    let clock: @Sendable () -> Instant
    /// One for each ``CommandPlace/number``.
    private let rows = InlineArray<336, Row> { _ in Row() }
    /// The error counts; the per-command parts of this value stay empty.
    private let errors = Locked(CommandStatistics())
    private let isTrackingLatencies = Atomic(true)
    private let timings: Locked<Timings>

    /// Begins to count; `clock` tells how long calls take, and without one they take no time.
    package init(for dialect: ClientDialect, clock: @escaping @Sendable () -> Instant = { .zero }) {
        table = .of(dialect)
        self.clock = clock
        timings = Locked(
            Timings(
                ledger: FamilyLedger(of: table, in: dialect),
                latencies: Array(repeating: nil, count: table.placeCount)))
        precondition(table.placeCount <= rows.count, "\(table.rows.count) commands do not fit into the tally")
        for (index, command) in table.rows.enumerated() where command.costsByStoredData {
            rows[Int(CommandPlace(row: index).number)].isAlwaysMeasured.store(true, ordering: .relaxed)
        }
    }

    // MARK: The loop's thread

    /// Returns the start time of a plain call if it is to be timed, otherwise `nil`.
    @inline(__always)
    func startOfPlainCall(of command: CommandPlace, at now: WallTime) -> Instant? {
        let sampledAt = rows[Int(command.number)].sampledAt.load(ordering: .relaxed)
        guard sampledAt != now.milliseconds else { return nil }
        return beginSample(of: command, at: now)
    }

    @inline(never)
    private func beginSample(of command: CommandPlace, at now: WallTime) -> Instant {
        if !rows[Int(command.number)].isAlwaysMeasured.load(ordering: .relaxed) {
            rows[Int(command.number)].sampledAt.store(now.milliseconds, ordering: .relaxed)
        }
        let start = clock()
        rows[Int(command.number)].sampleBeganAt.store(start.nanoseconds, ordering: .relaxed)
        return start
    }

    /// Makes sure that the next plain call of `command` is timed.
    func measureNextCall(of command: CommandPlace) {
        rows[Int(command.number)].sampledAt.store(0, ordering: .relaxed)
    }

    /// Counts plain calls that were carried out together; returns how long they took if they are a sample, or slow.
    @inline(__always)
    @discardableResult
    func countPlainCalls(_ count: Int, of command: CommandPlace, since start: Instant?) -> Duration? {
        let count = UInt64(count)
        var duration: Duration?
        if let start { duration = takeSample(of: command, count: count, since: start) }
        let sample = rows[Int(command.number)].sampleInNanoseconds.load(ordering: .relaxed)
        rows[Int(command.number)].nanoseconds.increase(by: sample * count)
        rows[Int(command.number)].callCount.increase(by: count)
        return duration
    }

    /// Counts calls that this node has answered by itself; returns `false`, having done nothing, if they have to be timed.
    ///
    /// Calls have to be timed if they have a `start`, or if the pending replies are huge.
    @inline(__always)
    func countUntimedCalls(_ count: Int, of command: CommandPlace, since start: Instant?, replyByteCount: Int)
        -> Bool
    {
        guard _fastPath(start == nil && replyByteCount < 1 << 20) else { return false }
        countPlainCalls(count, of: command, since: nil)
        return true
    }

    /// Counts calls that have to be timed, and logs the last one, whose request is `spelling`, if they were slow.
    @inline(never)
    func countTimedCalls(
        _ count: Int, of command: CommandPlace, since start: Instant?, spelling: Span<UInt8>,
        of client: inout ClientState
    ) {
        // Without a start time, use that of the latest sample, which began in the same millisecond.
        let start =
            start ?? Instant(nanoseconds: rows[Int(command.number)].sampleBeganAt.load(ordering: .relaxed))
        guard let duration = countPlainCalls(count, of: command, since: start) else { return }
        client.noteDuration(duration, ofReceived: spelling)
    }

    /// Returns `nil` for a quick call of a command that is always measured, unless that is due for a sample.
    @inline(never)
    private func takeSample(of command: CommandPlace, count: UInt64, since start: Instant) -> Duration? {
        let (number, end) = (Int(command.number), max(clock().nanoseconds, start.nanoseconds))
        let total = end - start.nanoseconds
        let nanoseconds = total / count
        rows[number].sampleInNanoseconds.store(nanoseconds, ordering: .relaxed)
        if rows[number].isAlwaysMeasured.load(ordering: .relaxed) {
            guard total >= 1_000_000 || end >= rows[number].nextSampleAt.load(ordering: .relaxed) else {
                return nil
            }
            rows[number].nextSampleAt.store(end + 1_000_000, ordering: .relaxed)
        }
        addTimedCalls(count, of: command, nanoseconds: nanoseconds, isSample: true)
        return .nanoseconds(Int64(clamping: total))
    }

    /// Notes the time of a plain call that was not measured, and is about to be counted, if the wall clock shows it to be slow.
    @inline(never)
    func noteUnmeasuredCall(of command: CommandPlace, lasting duration: Duration) {
        // A difference of one wall-clock tick may stand for any shorter time.
        guard duration > .milliseconds(1) else { return }
        addTimedCalls(1, of: command, nanoseconds: duration.wholeNanoseconds, isSample: false)
    }

    /// Counts a call that has ended; returns how long it took.
    func countCall(of command: CommandPlace, since start: Instant) -> Duration {
        let duration = clock().elapsed(since: start)
        let nanoseconds = duration.wholeNanoseconds
        rows[Int(command.number)].nanoseconds.increase(by: nanoseconds)
        addTimedCalls(1, of: command, nanoseconds: nanoseconds, isSample: true)
        rows[Int(command.number)].callCount.increase(by: 1)
        return duration
    }

    /// Adds timed calls to the ledger, and a sample to the histogram as well.
    ///
    /// Call it before counting them, or a concurrent reader could take them for untimed calls.
    private func addTimedCalls(_ count: UInt64, of command: CommandPlace, nanoseconds: UInt64, isSample: Bool)
    {
        let (number, isTracked) = (Int(command.number), isSample && tracksLatencies)
        let earlierCount = rows[number].callCount.load(ordering: .relaxed)
        timings.withLock { timings in
            timings.ledger.addCalls(count, of: command, nanoseconds: nanoseconds, after: earlierCount)
            guard isTracked else { return }
            if case nil = timings.latencies[number] { timings.latencies[number] = LatencyCounts() }
            timings.latencies[number]?.add(nanoseconds: nanoseconds)
        }
    }

    /// Counts a command that is queued after `MULTI`, and runs later as part of `EXEC`.
    func countQueuedCall(of command: CommandPlace) { rows[Int(command.number)].callCount.increase(by: 1) }

    /// Counts an error with which a command was answered; `isRejected` when it had not even begun.
    func countError(_ kind: String, of command: CommandPlace, isRejected: Bool) {
        if isRejected {
            rows[Int(command.number)].rejectedCount.increase(by: 1)
        } else {
            rows[Int(command.number)].failedCount.increase(by: 1)
        }
        errors.withLock { $0.addErrors(1, of: kind) }
        timings.withLock { $0.ledger.addError(kind, of: command) }
    }

    /// Begins from zero, except for ``families``.
    package func reset() {
        timings.withLock { $0.ledger.restart { rows[$0].callCount.exchange(0, ordering: .relaxed) } }
        for index in rows.indices {
            rows[index].nanoseconds.store(0, ordering: .relaxed)
            rows[index].rejectedCount.store(0, ordering: .relaxed)
            rows[index].failedCount.store(0, ordering: .relaxed)
        }
        errors.withLock { $0 = CommandStatistics() }
        timings.withLock { $0.latencies = $0.latencies.map { _ in nil } }
        sampleAnew()
    }

    // MARK: Any thread

    /// Whether latency histograms are kept.
    package var tracksLatencies: Bool {
        get { isTrackingLatencies.load(ordering: .relaxed) }
        set {
            isTrackingLatencies.store(newValue, ordering: .relaxed)
            sampleAnew()
        }
    }

    /// Makes sure that the next plain call of each command is timed.
    private func sampleAnew() {
        for index in rows.indices {
            rows[index].sampledAt.store(0, ordering: .relaxed)
            rows[index].nextSampleAt.store(0, ordering: .relaxed)
        }
    }

    /// What was counted since the beginning, for metrics.
    package var families: [CommandFamily: FamilyCounts] {
        timings.withLock { $0.ledger.totals { rows[$0].callCount.load(ordering: .relaxed) } }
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
            statistics.latencies[command.name] = timings.withLock { $0.latencies[number] }
        }
        return statistics
    }
}

extension CommandSpecification {
    /// Whether a short request can take long, even if its reply is short.
    fileprivate var costsByStoredData: Bool {
        let isOfContent = !topics.isDisjoint(with: [.hash, .set, .sortedSet, .list, .bitmap, .scripting])
        return isOfContent && !flags.contains(.isFast)
            || ["append", "setrange", "getrange", "restore"].contains(name)
    }
}

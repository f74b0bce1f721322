import GridDeterminism
import GridReplication
import GridSimulatedCluster

/// Checks that service returns to what it was after a burst of requests or a stall.
///
/// The time before the first disturbance is the standard for each quiet time after one.
package struct RecoveryChecker {
    /// What clients got in some time.
    private struct Service {
        let successesPerSecond: Int
        let failureCount: Int
        let p99: Duration
    }

    /// A time without a disturbance.
    private struct QuietTime {
        let range: Range<Duration>
        /// Whether a stall begins at its end, which then holds up the requests that are in flight.
        let endsInStall: Bool
        /// When that stall begins, or else when the clients stop; a request that is in flight then is judged by its age.
        let judgedUntil: Instant
    }

    /// How long a cluster may take to recover, and how long a time has to be to be judged.
    private static let recoveryTime = Duration.seconds(2)
    private static let leastGoodputPercentage = 80
    /// p99 may be twice as high as before, and so much more.
    private static let latencyMargin = Duration.milliseconds(20)

    /// A request that has waited longer has failed, even if it is never told so.
    private static let longestWait = Duration.seconds(1)

    /// The first is the standard.
    private var quietTimes: [QuietTime] = []

    /// Returns `nil` if the scenario has other faults than stalls, which change what the cluster can do.
    package init?(_ scenario: Scenario) {
        let workload = scenario.workload
        guard scenario.randomFaults == nil, workload.trace == nil, workload.selection == nil else {
            return nil
        }
        let end = workload.end ?? scenario.duration
        var disturbances = zip(workload.rateChanges, workload.rateChanges.dropFirst().map(\.at) + [end])
            .filter { $0.0.operationsPerSecond != workload.operationsPerSecond }.map {
                (start: $0.at, end: $1)
            }
        for timed in scenario.timeline {
            guard let length = timed.fault.stallLength else { return nil }
            disturbances.append((timed.at, timed.at + length))
        }
        var start = workload.beginning + workload.fillTime
        for disturbance in disturbances.sorted(by: { $0.start < $1.start }) + [(end, end)] {
            if start + Self.recoveryTime <= min(disturbance.start, end) {
                let endsInStall = scenario.timeline.contains { $0.at == disturbance.start }
                let range = start..<min(disturbance.start, end)
                quietTimes.append(
                    QuietTime(
                        range: range, endsInStall: endsInStall,
                        judgedUntil: .zero + (endsInStall ? range.upperBound : end)))
            } else if quietTimes.isEmpty {
                return nil
            }
            start = max(start, disturbance.end + Self.recoveryTime)
        }
    }

    /// What is wrong with each quiet time after a disturbance; `nil` for one that is as it was before.
    package func check(_ operations: [OperationRecord]) -> [String?] {
        let before = Self.service(of: operations, in: quietTimes[0])
        return quietTimes.dropFirst().map { time in
            let after = Self.service(of: operations, in: time)
            let problem: String? =
                if after.failureCount > before.failureCount {
                    "\(after.failureCount) requests failed"
                } else if after.successesPerSecond * 100 < before.successesPerSecond
                    * Self.leastGoodputPercentage
                {
                    "\(after.successesPerSecond) requests succeeded per second, and \(before.successesPerSecond) before"
                } else if after.p99 > before.p99 * 2 + Self.latencyMargin {
                    "p99 was \(after.p99), and \(before.p99) before"
                } else {
                    nil
                }
            return problem.map { "from \(time.range.lowerBound) to \(time.range.upperBound), \($0)" }
        }
    }

    private static func service(of operations: [OperationRecord], in quiet: QuietTime) -> Service {
        let time = quiet.range
        var (latencies, failureCount) = ([Duration](), 0)
        for operation in operations where time.contains(operation.begunAt.elapsed(since: .zero)) {
            guard let answeredAt = operation.answeredAt, !quiet.endsInStall || answeredAt < quiet.judgedUntil
            else {
                if quiet.judgedUntil.elapsed(since: operation.begunAt) > longestWait { failureCount += 1 }
                continue
            }
            if case .failed = operation.answer {
                failureCount += 1
            } else {
                latencies.append(answeredAt.elapsed(since: operation.begunAt))
            }
        }
        latencies.sort()
        return Service(
            successesPerSecond: latencies.count * 1_000
                / Int((time.upperBound - time.lowerBound).wholeMilliseconds),
            failureCount: failureCount, p99: latencies.isEmpty ? .zero : latencies[latencies.count * 99 / 100]
        )
    }
}

extension Fault {
    /// For how long members are held up, if that is all that happens.
    fileprivate var stallLength: Duration? {
        switch self {
        case .clog(_, let length), .pause(_, let length), .slow(_, _, let length): length
        case .partition, .oneWayPartition, .flap, .heal, .forgetConnections, .network, .crash, .restart,
            .restartUnchanged, .exchangeAddresses, .suspend, .memoryLimit, .leave, .clockStep, .clockDrift:
            nil
        }
    }
}

import GridDeterminism
import GridReplication
import GridSimulator
import GridVersioning
import Testing

@testable import GridSimulatedCluster

@Suite("Recovery after a burst")
struct RecoveryTests {
    /// Ten seconds with a burst in the fourth.
    private var scenario: Scenario {
        var scenario = Scenario(name: "burst")
        scenario.duration = .seconds(10)
        scenario.workload.operationsPerSecond = 100
        scenario.workload.rateChanges = [
            RateChange(at: .seconds(3), operationsPerSecond: 9_000),
            RateChange(at: .seconds(4), operationsPerSecond: 100),
        ]
        return scenario
    }

    /// The verdicts on a read every 10 ms that takes 1 ms, of which `change` may drop or alter those from 3 s until `end`.
    private func verdicts(
        until end: Int, timeline: [TimedFault] = [], _ change: (inout OperationRecord?) -> Void
    ) -> [String?]? {
        var scenario = scenario
        scenario.timeline = timeline
        let operations = (0..<1_000).compactMap { number -> OperationRecord? in
            var record: OperationRecord? = OperationRecord(
                number: number, client: 0, member: 0, life: 1, kind: .read, key: 0,
                request: .read(key: [1], level: .one), begunAt: .zero + .milliseconds(10 * number),
                versionFloor: .zero)
            record?.answer = .missing
            record?.answeredAt = .zero + .milliseconds(10 * number + 1)
            if (300..<end * 100).contains(number) { change(&record) }
            return record
        }
        return RecoveryChecker(scenario)?.check(operations)
    }

    @Test(
        "Errors, lost goodput and slow replies are wrong from two seconds after the burst", arguments: [6, 8])
    func degraded(end: Int) {
        let found = [
            verdicts(until: end) { $0?.answer = .failed(.interrupted(writes: true)) },
            verdicts(until: end) { $0 = nil },
            verdicts(until: end) { $0?.answeredAt = .zero + .seconds(11) },
        ]

        #expect(found.map { $0?.map { $0 != nil } } == Array(repeating: [end == 8], count: 3))
    }

    @Test("A stall excuses only the requests that are in flight when it begins", arguments: [false, true])
    func inFlight(hasStall: Bool) {
        let timeline = hasStall ? [TimedFault(at: .seconds(9), .pause([0], .milliseconds(500)))] : []

        let isReported = [8_999, 9_400].map { end in
            verdicts(until: 9, timeline: timeline) { record in
                guard record?.number == 899 else { return }
                record?.answer = .failed(.interrupted(writes: true))
                record?.answeredAt = .zero + .milliseconds(end)
            }?.map { $0 != nil }
        }

        #expect(isReported == [[true], [!hasStall]])
    }

    @Test(
        "One request that has waited for a second is wrong, whether it is answered in a stall or never",
        arguments: [false, true])
    func unanswered(hasStall: Bool) {
        let timeline = hasStall ? [TimedFault(at: .seconds(9), .pause([0], .milliseconds(500)))] : []

        let isReported = [700, hasStall ? 899 : 999].map { number in
            verdicts(until: 10, timeline: timeline) { record in
                guard record?.number == number else { return }
                record?.answeredAt = hasStall ? .zero + .milliseconds(9_400) : nil
            }?.map { $0 != nil }
        }

        #expect(isReported == [[true], [false]])
    }

    @Test("A scenario with a crash is not judged")
    func crash() {
        var scenario = scenario
        scenario.timeline = [TimedFault(at: .seconds(5), .crash([0]))]

        #expect(RecoveryChecker(scenario) == nil)
    }
}

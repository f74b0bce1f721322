import GridDeterminism
import GridDocument
import GridSimulatedCluster
import GridSimulator

/// What the runs of a swarm came to.
struct SwarmTally {
    private var failedSeeds: [UInt64] = []
    private var seedCount = 0
    private var eventCount = 0
    private var virtualTime = Duration.zero
    private var marks = Marks()
    private var coverage = RuleCoverage()
    private var outcomes = OutcomeSpread()
    private var slowest: (time: Duration, seed: UInt64)?

    mutating func add(_ report: SimulationReport) {
        seedCount += 1
        eventCount += report.eventCount
        marks.add(report.marks)
        coverage.add(report.coverage)
        outcomes.add(report.outcomes)
        virtualTime += report.endedAt.elapsed(since: .zero)
        guard report.hasPassed else { return failedSeeds.append(report.seed) }
        guard let time = report.convergenceTime else { return }
        if slowest.map({ (time, report.seed) > ($0.time, $0.seed) }) ?? true { slowest = (time, report.seed) }
    }

    /// Whether no seed failed, and the rules had enough to check.
    func hasPassed(_ source: ScenarioSource) -> Bool {
        failedSeeds.isEmpty && shortcomings(of: source).isEmpty
    }

    private func shortcomings(of source: ScenarioSource) -> [String] {
        source.exercisesAllRules ? coverage.shortcomings(ofRunCount: seedCount) : []
    }

    /// The end of the swarm in words; equal however the runs were divided among jobs.
    ///
    /// Runs of one scenario can be compared with each other, and runs of all kinds should reach all rare states.
    func account(of source: ScenarioSource) -> String {
        let time = ScalarSpelling.duration(.seconds(virtualTime.components.seconds))
        var lines = [
            "\(source.path): \(seedCount) seeds, \(eventCount) events, \(time) of virtual time"
        ]
        if hasPassed(source) { lines.append("PASSED") }
        if !failedSeeds.isEmpty { lines.append("FAILED with seeds \(failedSeeds.sorted())") }
        lines += shortcomings(of: source).map { "FAILED: \($0)" }
        if let slowest {
            lines.append(
                "slowest to converge: seed \(slowest.seed), \(ScalarSpelling.duration(slowest.time))")
        }
        lines.append(coverage.table)
        guard source.isRandom else { return (lines + outcomes.lines).joined(separator: "\n") }
        let missing = marks.missing
        lines.append(
            "rare states: \(Mark.allCases.count - missing.count) of \(Mark.allCases.count) reached")
        lines += missing.map { "  not reached: \($0.rawValue)" }
        return lines.joined(separator: "\n")
    }
}

import GridCommandLine
import GridSimulatedCluster
import GridSimulator

/// Runs many seeds of a scenario, several at a time, until one fails or all are done.
struct SwarmCommand {
    private let runner: SeedRunner
    private let collectsFailures: Bool
    private let junitFile: OutputFile?

    init(_ arguments: ParsedCommand) throws(CommandProblem) {
        collectsFailures = arguments.contains("--collect")
        let junitPath = arguments["--junit"]
        runner = try SeedRunner(arguments)
        junitFile = try junitPath.map(OutputFile.init)
    }

    func run() async throws(CommandProblem) -> ExitStatus {
        let path = runner.source.path
        var tally = SwarmTally()
        var junit = JUnitReport(path: path)
        var progress = SwarmDisplay(SwarmProgress(seedLimit: runner.count, timeLimit: runner.timeLimit))
        await runner.run {
            progress.update(with: $0)
        } take: { report in
            tally.add(report)
            junit.add(report)
            guard !report.hasPassed else { return true }
            progress.erase()
            tell(of: report)
            // None after the first failure counts, unless failures are collected.
            return collectsFailures
        }
        progress.end()
        print(tally.account(of: runner.source))
        junitFile?.write(junit.xml)
        try junitFile?.close()
        return tally.hasPassed(runner.source) ? .passed : .violated
    }

    /// One screen about a failure, or two lines for each when they are collected.
    private func tell(of report: SimulationReport) {
        let path = runner.source.path
        guard collectsFailures else {
            return print(report.summary(path: path, style: TextStyle(hasColors: Terminal.showsColors)))
        }
        let rule = report.violations.first.map { ": \($0.rule.statement)" } ?? ""
        print("FAILED     gridsim run \(path) --seed \(report.seed)\(rule)")
        if let violation = report.violations.first { print("           \(violation.details)") }
    }
}

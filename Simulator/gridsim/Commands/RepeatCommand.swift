import GridCommandLine
import GridConfiguration
import GridDocument
import GridScenarioFiles
import GridSimulatedCluster
import GridSimulator

/// Repeats the runs that a file lists, and names all that fail.
struct RepeatCommand {
    private struct ListedRun {
        let entry: RunList.Entry
        let source: ScenarioSource
    }

    private let path: String
    private let runs: [ListedRun]
    private let jobCount: Int
    private let junitFile: OutputFile?

    init(_ arguments: ParsedCommand) throws(CommandProblem) {
        jobCount = try arguments.number("--jobs", in: 1...256) ?? 1
        let junitPath = arguments["--junit"]
        let path = arguments.requiredOperand
        runs = try Self.read(path, seedCount: arguments.number("--seeds", in: 1...10_000) ?? 0)
        self.path = path
        junitFile = try junitPath.map(OutputFile.init)
    }

    private static func read(_ path: String, seedCount: Int) throws(CommandProblem) -> [ListedRun] {
        let bytes: [UInt8]
        do throws(FileProblem) {
            bytes = try readWholeFile(path)
        } catch {
            throw CommandProblem(message: "the file \(path) \(error)")
        }
        let list: RunList
        do throws(DocumentProblems) {
            list = try RunList(bytes, fileName: path)
        } catch {
            throw CommandProblem(message: error.description)
        }
        return try list.entries(withSeedsUpTo: seedCount).map { entry throws(CommandProblem) in
            do throws(CommandProblem) {
                return ListedRun(
                    entry: entry, source: try ScenarioSource(named: entry.scenario, configuration: nil))
            } catch {
                throw CommandProblem(message: "\(path):\(entry.position): \(error.message)")
            }
        }
    }

    func run() async throws(CommandProblem) -> ExitStatus {
        var upcoming = runs[...]
        var finished = runs[...]
        var junit = JUnitReport(path: path)
        var failureCount = 0
        await runSimulations(
            jobCount: jobCount,
            next: {
                upcoming.popFirst().map { run in
                    PlannedRun(
                        scenario: run.source.scenario(for: run.entry.seed), seed: run.entry.seed,
                        path: run.source.path)
                }
            }, finished: { _ in },
            take: { report in
                guard let run = finished.popFirst() else { return false }
                junit.add(report, path: run.source.path)
                if !report.hasPassed {
                    failureCount += 1
                    tell(of: report, run)
                }
                return true
            })
        print("\(path): \(runs.count) runs, \(failureCount == 0 ? "PASSED" : "\(failureCount) FAILED")")
        junitFile?.write(junit.xml)
        try junitFile?.close()
        return failureCount == 0 ? .passed : .violated
    }

    private func tell(of report: SimulationReport, _ run: ListedRun) {
        print(
            "FAILED     gridsim run \(run.source.path) --seed \(report.seed): \(report.violations[0].rule.statement)"
        )
        if !run.entry.cause.isEmpty { print("           earlier failure: \(run.entry.cause)") }
    }
}

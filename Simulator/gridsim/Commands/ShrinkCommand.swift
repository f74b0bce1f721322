import GridCommandLine
import GridDocument
import GridSimulatedCluster
import GridSimulator

/// Makes a failing run as small as possible and writes it to a file, which always has the smallest one so far.
struct ShrinkCommand {
    private let source: SeededSource
    private let timeLimit: Duration
    private let outputPath: String

    init(_ arguments: ParsedCommand) throws(CommandProblem) {
        timeLimit = try arguments.duration("--time", in: .seconds(1) ... .seconds(86_400)) ?? .seconds(60)
        outputPath = arguments["--output"] ?? "shrunk.json"
        source = try SeededSource(arguments)
    }

    func run() throws(CommandProblem) -> ExitStatus {
        let end = ContinuousClock.now + timeLimit
        var problem: CommandProblem?
        guard
            var shrinker = Shrinker(
                source.scenario, seed: source.seed,
                isOver: { ContinuousClock.now >= end || problem != nil },
                keep: { [outputPath] report in
                    do throws(CommandProblem) {
                        try OutputFile.replace(outputPath, with: report.recorded.document.jsonText)
                    } catch {
                        problem = error
                    }
                })
        else {
            throw CommandProblem(
                message:
                    "\(source.path) with seed \(source.seed) passes, so there is no failure to shrink")
        }
        print("violated   \(shrinker.report.violations.first?.rule.statement ?? "")")
        print(shrinker.account)
        shrinker.shrink { print($0.account) }
        if let problem { throw problem }
        print("replay     gridsim replay \(outputPath)")
        return .violated
    }
}

extension Shrinker {
    /// How small the run is, in a line.
    fileprivate var account: String {
        let requests =
            scenario.workload.selection.map { selection in
                selection.spans.reduce(0) { $0 + $1.numbers.count }
            } ?? report.requestCounts.reduce(0, +)
        return
            "\(runCount) runs: \(scenario.timeline.count) faults, \(scenario.presentNodes.count) nodes, \(requests) requests, "
            + ScalarSpelling.duration(scenario.duration + scenario.settleTime)
    }
}

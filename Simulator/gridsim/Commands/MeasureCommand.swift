import GridCommandLine
import GridSimulator

/// Measures clusters: how soon failures are found, how seldom by mistake, at what cost, and how old answers are.
struct MeasureCommand {
    private let measures: [ClusterQuestion]
    private let seed: UInt64

    init(_ arguments: ParsedCommand) throws(CommandProblem) {
        seed = try arguments.number("--seed", atLeast: 0) ?? 1
        let name = arguments.operand
        measures = ClusterQuestion.all.filter { name == nil || $0.name == name }
        guard !measures.isEmpty else {
            let names = ClusterQuestion.all.map(\.name).joined(separator: ", ")
            throw CommandProblem(message: "unknown measurement '\(name ?? "")'; measurements: \(names)")
        }
    }

    func run() -> ExitStatus {
        var isReached = true
        for measure in measures {
            print("\(measure.name): \(measure.title)")
            for finding in measure.findings(seed: seed) {
                isReached = isReached && finding.isReached
                let verdict = finding.isReached ? "" : "   MISSED"
                print("  \(finding.about): \(finding.figure)   [\(finding.target)]\(verdict)")
            }
        }
        return isReached ? .passed : .violated
    }
}

import GridCommandLine
import GridSimulator

/// Tells what will happen in a scenario.
struct ExplainCommand {
    private let source: SeededSource

    init(_ arguments: ParsedCommand) throws(CommandProblem) {
        source = try SeededSource(arguments)
    }

    func run() -> ExitStatus {
        print(source.scenario.explanation)
        return .passed
    }
}

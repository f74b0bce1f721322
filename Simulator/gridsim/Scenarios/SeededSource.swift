import GridCommandLine
import GridSimulator

/// The scenario and the seed that a command is about, as `SCENARIO [--seed N] [--config FILE]` names them.
struct SeededSource {
    private let source: ScenarioSource
    /// The one that was asked for, or that of the scenario, or 1.
    let seed: UInt64

    /// Reads the scenario, `--seed` and `--config` from the arguments of a command.
    init(_ arguments: ParsedCommand) throws(CommandProblem) {
        let seed = try arguments.number("--seed", atLeast: 0)
        let configuration = arguments["--config"]
        let name = arguments.requiredOperand
        source = try ScenarioSource(named: name, configuration: configuration)
        self.seed = seed ?? source.seed ?? 1
    }

    var scenario: Scenario { source.scenario(for: seed) }

    /// What names the same scenario again on a command line, and how a person types it.
    var arguments: [String] { source.arguments }
    var path: String { source.path }
}

import GridCommandLine
import GridSimulator

/// Runs one seed of a scenario.
struct RunCommand {
    private let source: SeededSource
    private let followedKey: Int?
    private let output: RunOutput

    init(_ arguments: ParsedCommand) throws(CommandProblem) {
        followedKey = try arguments.number("--key", atLeast: 0).map { Int($0) }
        output = try RunOutput(arguments)
        source = try SeededSource(arguments)
    }

    func run() throws(CommandProblem) -> ExitStatus {
        let scenario = source.scenario
        let keyCount =
            scenario.workload.firstCollectionKey + (scenario.workload.collections?.totalKeyCount ?? 0)
        if let followedKey, followedKey >= keyCount {
            throw CommandProblem(
                message:
                    "--key \(followedKey) is out of range: the workload has \(keyCount) keys, numbered from 0"
            )
        }
        let report = try output.run(scenario, seed: source.seed, path: source.path) { world in
            world.followedKey = followedKey
        }
        output.tell(report, path: source.path)
        return report.hasPassed ? .passed : .violated
    }
}

import GridCommandLine
import GridSimulator

/// Runs a recorded run again.
struct ReplayCommand {
    private let file: ScenarioFile
    private let seed: UInt64
    private let output: RunOutput

    init(_ arguments: ParsedCommand) throws(CommandProblem) {
        output = try RunOutput(arguments)
        let path = arguments.requiredOperand
        file = try ScenarioFile(named: path)
        guard let seed = file.scenario.seed, file.scenario.recording.digest != nil else {
            throw CommandProblem(
                message: "\(file.path) is not a recording; 'gridsim run SCENARIO --record FILE' writes one")
        }
        self.seed = seed
    }

    func run() throws(CommandProblem) -> ExitStatus {
        let report = try output.run(file.scenario, seed: seed, path: file.path)
        output.tell(report, path: file.path)
        let recording = file.scenario.recording
        if report.digestText == recording.digest {
            print("replayed   the events match the recording")
        } else {
            print("replayed   the events differ from the recording: the program or the file has changed")
        }
        return report.hasPassed ? .passed : .violated
    }
}

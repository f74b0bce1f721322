import GridCommandLine
import GridSimulator

/// Lists the scenarios that can be run by name, with their descriptions.
struct ListCommand {
    func run() throws(CommandProblem) -> ExitStatus {
        for name in Set(ScenarioFile.localNames + ShippedScenario.all.map(\.name)).sorted() {
            let scenario = try ScenarioFile(listedAs: name).scenario
            let padding = String(repeating: " ", count: max(1, 24 - scenario.name.count))
            print(scenario.name + padding + scenario.summary)
        }
        return .passed
    }
}

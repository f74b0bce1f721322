import GridCommandLine
import GridConfiguration
import GridDocument
import GridScenarioFiles
import GridSimulator

/// A file for `gridcached`, whose settings the members of a scenario are given.
struct ConfigurationFile: Sendable {
    let path: String
    private let bytes: [UInt8]

    /// Reads the file; whether it is right shows when it is applied.
    init(_ path: String) throws(CommandProblem) {
        self.path = path
        do throws(FileProblem) {
            bytes = try readWholeFile(path)
        } catch {
            throw CommandProblem(message: "the file \(path) \(error)")
        }
    }

    /// The settings as a node has them.
    func nodeConfiguration() throws(CommandProblem) -> SidecarConfiguration {
        var scenario = Scenario(name: "")
        try apply(to: &scenario, printsWarnings: true)
        return scenario.configuration
    }

    /// Lays the settings over those of `scenario`; what the file says counts.
    func apply(to scenario: inout Scenario, printsWarnings: Bool = false) throws(CommandProblem) {
        do throws(DocumentProblems) {
            let warnings = try scenario.configure(with: bytes, fileName: path)
            if printsWarnings { for warning in warnings { writeToStandardError("warning: \(warning)\n") } }
        } catch {
            throw CommandProblem(message: error.description)
        }
    }
}

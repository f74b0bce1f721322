import GridCommandLine
import GridRuntime

/// A command that prints a description of the program and reads no settings.
enum DescriptionCommand: Equatable {
    /// `manual`.
    case manual
    /// `completion SHELL`.
    case completion(Shell)
    /// `manual` or `completion` with wrong arguments.
    case misuse(usage: String)

    /// Recognises the command; `nil` when the arguments are another one, or ask for help.
    init?(_ arguments: [String]) {
        guard !arguments.contains("--help"), !arguments.contains("--help-all") else { return nil }
        switch arguments.first {
        case "manual":
            self = arguments.count == 1 ? .manual : .misuse(usage: "manual")
        case "completion":
            let shell = arguments.count == 2 ? Shell(rawValue: arguments[1]) : nil
            let names = Shell.allCases.map(\.rawValue).joined(separator: "|")
            self = shell.map { .completion($0) } ?? .misuse(usage: "completion \(names)")
        default:
            return nil
        }
    }

    func run() -> ExitStatus {
        switch self {
        case .manual: StandardStream.output.write(ProgramDescription.gridcached.manualPage + "\n")
        case .completion(let shell):
            StandardStream.output.write(shell.completionScript(for: .gridcached) + "\n")
        case .misuse(let usage):
            StandardStream.error.write("usage: gridcached \(usage)\n")
            return .wrongConfiguration
        }
        return .success
    }
}

import GridCommandLine
import GridDeterminism

/// What the program is asked to do: a command of the table with its arguments.
struct Command {
    private let specification: CommandSpecification
    let arguments: CommandArguments

    /// Parses the arguments of the program, which do not include its name.
    init(_ arguments: [String], at now: WallTime, hasColours: Bool = false) throws(CommandProblem) {
        let typed = try ProgramDescription.gridctl.parse(Self.spelledOut(arguments))
        if let operand = typed.description.operand, operand.isRequired, typed.requiredOperand.isEmpty {
            throw .misuse("missing argument \(operand.placeholder)")
        }
        guard let command = CommandSpecification.all.first(where: { $0.description == typed.description })
        else {
            preconditionFailure("'\(typed.description.name)' is not in the table")
        }
        specification = command
        self.arguments = CommandArguments(typed, at: now, hasColours: hasColours)
    }

    /// Rewrites `--version`, `--help`, `-h` and an empty command line as the commands `version` and `help`.
    private static func spelledOut(_ arguments: [String]) -> [String] {
        if arguments == ["--version"] { return ["version"] }
        let asksForHelp = arguments.contains { ["--help", "-h"].contains($0) }
        guard arguments.isEmpty || asksForHelp || arguments.first == "help" else { return arguments }
        // The name of a command may have two words.
        let subject = arguments.filter { !$0.hasPrefix("-") && $0 != "help" }
        return ["help", subject.joined(separator: " ")]
    }

    /// Runs the command and returns its output.
    func run() throws(CommandProblem) -> CommandResult {
        try specification.run(arguments)
    }
}

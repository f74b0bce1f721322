import GridCommandLine
import GridDeterminism

/// What the program is asked to do: a command of the table with its arguments.
struct Command {
    private let specification: CommandSpecification
    let arguments: CommandArguments

    /// Understands the arguments of the program, which do not include its name.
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

    /// The arguments with the commands that everybody tries first in the form that the table has.
    private static func spelledOut(_ arguments: [String]) -> [String] {
        if arguments == ["--version"] { return ["version"] }
        let asksForHelp = arguments.contains { ["--help", "-h"].contains($0) }
        guard arguments.isEmpty || asksForHelp || arguments.first == "help" else { return arguments }
        // The name of a command may have two words.
        let subject = arguments.filter { !$0.hasPrefix("-") && $0 != "help" }
        return ["help", subject.joined(separator: " ")]
    }

    /// Does it, and returns what there is to say.
    func run() throws(CommandProblem) -> CommandResult {
        try specification.run(arguments)
    }
}

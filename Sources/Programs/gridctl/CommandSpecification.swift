import GridCommandLine
import GridDeterminism

/// A command: what it is called, what it takes, and what it does.
///
/// The help, the manual page and the completion of shells are written from ``all``.
struct CommandSpecification: Sendable {
    typealias Option = CommandOption
    typealias Operand = CommandOperand

    let description: CommandDescription
    let run: @Sendable (CommandArguments) throws(CommandProblem) -> CommandResult

    init(
        _ name: String, followedBy operand: Operand? = nil, _ options: [Option], _ documentation: String,
        run: @escaping @Sendable (CommandArguments) throws(CommandProblem) -> CommandResult
    ) {
        description = CommandDescription(name, followedBy: operand, options, documentation)
        self.run = run
    }
}

/// The output of a command, and whether it succeeded.
struct CommandResult: Equatable, Sendable {
    /// Without the last line break; nothing is printed when it is empty.
    var text: String
    /// Whether the exit status is 0.
    var isSuccess = true
}

/// The parsed arguments of a command, with the current time and whether the terminal has colours.
struct CommandArguments: Equatable, Sendable {
    private let typed: ParsedCommand
    let now: WallTime
    /// Whether a person reads the output on a terminal that has colours.
    let hasColours: Bool

    init(_ typed: ParsedCommand, at now: WallTime, hasColours: Bool) {
        self.typed = typed
        self.now = now
        self.hasColours = hasColours
    }

    /// The argument after the command's name; empty when there is none.
    var operand: String { typed.operand ?? "" }

    /// The value of an option that must be there.
    func required(_ name: String) throws(CommandProblem) -> String { try typed.required(name) }

    subscript(name: String) -> String? { typed[name] }

    func contains(_ name: String) -> Bool { typed.contains(name) }

    /// Whether `-o json` was given.
    var wantsJSON: Bool {
        get throws(CommandProblem) {
            guard typed.description.option(named: "-o") != nil else { return false }
            switch typed["-o"] {
            case nil, "table": return false
            case "json": return true
            case let other?: throw .misuse("-o takes table or json, not '\(other)'")
            }
        }
    }

    /// The integer value of an option, or `standard` if the option is absent.
    func count(_ name: String, in range: ClosedRange<Int>, standard: Int) throws(CommandProblem) -> Int {
        try typed.number(name, in: range) ?? standard
    }
}

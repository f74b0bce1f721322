import GridCommandLine
import GridIdentity

/// How the program ends.
enum ExitStatus: Int32 {
    case passed = 0
    /// An invariant or an expectation was violated.
    case violated = 1
    /// The arguments or the scenario are wrong.
    case badInput = 2
}

/// What the program is asked to do.
enum Command {
    case run(RunCommand)
    case plan(PlanCommand)
    case swarm(SwarmCommand)
    case replay(ReplayCommand)
    case `repeat`(RepeatCommand)
    case shrink(ShrinkCommand)
    case check(CheckCommand)
    case digest(DigestCommand)
    case explain(ExplainCommand)
    case measure(MeasureCommand)
    case restarts(RestartsCommand)
    case list(ListCommand)
    /// Print a help text, the manual page, a completion script or the version.
    case text(String)

    init(arguments: [String]) throws(CommandProblem) {
        if arguments.first == "--version" {
            self = .text("gridsim \(programVersion)")
        } else if arguments.contains("--help") || arguments.contains("-h") {
            let subject = arguments.first { !$0.hasPrefix("-") }
            self = .text(try Self.helpText(about: subject))
        } else {
            try self.init(ProgramDescription.gridsim.parse(arguments))
        }
    }

    private init(_ arguments: ParsedCommand) throws(CommandProblem) {
        switch CommandName(arguments.description) {
        case .run: self = .run(try RunCommand(arguments))
        case .plan: self = .plan(try PlanCommand(arguments))
        case .swarm: self = .swarm(try SwarmCommand(arguments))
        case .replay: self = .replay(try ReplayCommand(arguments))
        case .repeat: self = .repeat(try RepeatCommand(arguments))
        case .shrink: self = .shrink(try ShrinkCommand(arguments))
        case .check: self = .check(try CheckCommand(arguments))
        case .digest: self = .digest(try DigestCommand(arguments))
        case .explain: self = .explain(try ExplainCommand(arguments))
        case .measure: self = .measure(try MeasureCommand(arguments))
        case .restarts: self = .restarts(try RestartsCommand(arguments))
        case .list: self = .list(ListCommand())
        case .completion: self = .text(try Self.completionScript(for: arguments.requiredOperand))
        case .manual: self = .text(ProgramDescription.gridsim.manualPage)
        case .help: self = .text(try Self.helpText(about: arguments.operand))
        }
    }

    func run() async throws(CommandProblem) -> ExitStatus {
        switch self {
        case .run(let command): return try command.run()
        case .plan(let command): return try command.run()
        case .swarm(let command): return try await command.run()
        case .replay(let command): return try command.run()
        case .repeat(let command): return try await command.run()
        case .shrink(let command): return try command.run()
        case .check(let command): return try command.run()
        case .digest(let command): return await command.run()
        case .explain(let command): return command.run()
        case .measure(let command): return command.run()
        case .restarts(let command): return command.run()
        case .list(let command): return try command.run()
        case .text(let text):
            print(text)
            return .passed
        }
    }

    private static func helpText(about command: String?) throws(CommandProblem) -> String {
        let program = ProgramDescription.gridsim
        guard let command else { return program.helpText }
        return program.helpText(of: try program.command(startingWith: [command]))
    }

    private static func completionScript(for name: String) throws(CommandProblem) -> String {
        guard let shell = Shell(rawValue: name) else {
            let names = Shell.allCases.map(\.rawValue).joined(separator: ", ")
            throw CommandProblem(message: "unknown shell '\(name)'; shells: \(names)")
        }
        return shell.completionScript(for: .gridsim)
    }
}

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

/// Why a command cannot be carried out, in one line for the person who typed it.
struct CommandProblem: Error {
    let message: String
}

/// What the program is asked to do.
enum Command {
    case run(RunCommand)
    case swarm(SwarmCommand)
    case replay(ReplayCommand)
    case `repeat`(RepeatCommand)
    case shrink(ShrinkCommand)
    case check(CheckCommand)
    case digest(DigestCommand)
    case explain(ExplainCommand)
    case measure(MeasureCommand)
    case list(ListCommand)
    /// Print a help text, the manual page, a completion script or the version.
    case text(String)

    init(arguments: [String]) throws(CommandProblem) {
        guard let first = arguments.first else {
            throw CommandProblem(message: "missing command; \(CommandName.choices)")
        }
        if first == "--version" {
            self = .text("gridsim \(programVersion)")
        } else if arguments.contains("--help") || arguments.contains("-h") {
            let subject = arguments.first { !$0.hasPrefix("-") }
            self = .text(try Self.helpText(about: subject))
        } else {
            let name = try CommandName(typed: first)
            var rest = ArgumentReader(
                Array(arguments.dropFirst()), options: name.description.options.map(\.name))
            try self.init(name, &rest)
            try rest.finish()
        }
    }

    private init(_ name: CommandName, _ rest: inout ArgumentReader) throws(CommandProblem) {
        switch name {
        case .run: self = .run(try RunCommand(&rest))
        case .swarm: self = .swarm(try SwarmCommand(&rest))
        case .replay: self = .replay(try ReplayCommand(&rest))
        case .repeat: self = .repeat(try RepeatCommand(&rest))
        case .shrink: self = .shrink(try ShrinkCommand(&rest))
        case .check: self = .check(try CheckCommand(&rest))
        case .digest: self = .digest(try DigestCommand(&rest))
        case .explain: self = .explain(try ExplainCommand(&rest))
        case .measure: self = .measure(try MeasureCommand(&rest))
        case .list: self = .list(ListCommand())
        case .completion: self = .text(try Self.completionScript(for: rest.operand("SHELL")))
        case .manual: self = .text(ProgramDescription.gridsim.manualPage)
        case .help: self = .text(try Self.helpText(about: rest.optionalOperand()))
        }
    }

    func run() async throws(CommandProblem) -> ExitStatus {
        switch self {
        case .run(let command): return try command.run()
        case .swarm(let command): return try await command.run()
        case .replay(let command): return try command.run()
        case .repeat(let command): return try await command.run()
        case .shrink(let command): return try command.run()
        case .check(let command): return try command.run()
        case .digest(let command): return await command.run()
        case .explain(let command): return command.run()
        case .measure(let command): return command.run()
        case .list(let command): return try command.run()
        case .text(let text):
            print(text)
            return .passed
        }
    }

    private static func helpText(about command: String?) throws(CommandProblem) -> String {
        let program = ProgramDescription.gridsim
        guard let command else { return program.helpText }
        return program.helpText(of: try CommandName(typed: command).description)
    }

    private static func completionScript(for name: String) throws(CommandProblem) -> String {
        guard let shell = Shell(rawValue: name) else {
            let names = Shell.allCases.map(\.rawValue).joined(separator: ", ")
            throw CommandProblem(message: "unknown shell '\(name)'; shells: \(names)")
        }
        return shell.completionScript(for: .gridsim)
    }
}

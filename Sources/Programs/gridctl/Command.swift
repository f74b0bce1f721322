import GridDeterminism

/// What the program is asked to do: a command of the table with its arguments.
struct Command {
    private let specification: CommandSpecification
    private(set) var arguments: CommandArguments

    /// Understands the arguments of the program, which do not include its name.
    init(_ arguments: [String], at now: WallTime, hasColours: Bool = false) throws(CommandProblem) {
        let typed = try TypedArguments(Self.spelledOut(arguments))
        let words = typed.words
        guard let command = CommandSpecification.all.first(where: { words.starts(with: $0.words) }) else {
            throw Self.problem(with: words)
        }
        specification = command
        self.arguments = try CommandArguments(
            words.dropFirst(command.words.count), typed.options, of: command, at: now)
        self.arguments.hasColours = hasColours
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
        var arguments = arguments
        return try specification.run(&arguments)
    }

    /// Why there is no command of this name.
    private static func problem(with words: [String]) -> CommandProblem {
        guard let first = words.first else {
            return .misuse("no command given; see 'gridctl --help'")
        }
        let followers = CommandSpecification.all.filter { $0.words.count > 1 && $0.words[0] == first }
            .map { $0.words[1] }
        guard let last = followers.last else {
            return .misuse("unknown command '\(first)'; see 'gridctl --help'")
        }
        let choice =
            followers.count == 1 ? last : "\(followers.dropLast().joined(separator: ", ")) or \(last)"
        return .misuse("'\(first)' must be followed by \(choice), not '\(words.dropFirst().first ?? "")'")
    }
}

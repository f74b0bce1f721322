/// The commands of `gridsim`, in the order of the help.
enum CommandName: String, CaseIterable {
    case run
    case swarm
    case replay
    case `repeat`
    case shrink
    case check
    case digest
    case explain
    case measure
    case list
    case completion
    case manual
    case help

    /// The end of a message about a missing or unknown command.
    static let choices = "commands: \(allCases.map(\.rawValue).joined(separator: ", "))"

    init(typed word: String) throws(CommandProblem) {
        guard let name = CommandName(rawValue: word) else {
            throw CommandProblem(message: "unknown command '\(word)'; \(Self.choices)")
        }
        self = name
    }
}

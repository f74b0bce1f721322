import GridCommandLine

/// The commands of `gridsim`, in the order of the help.
enum CommandName: String, CaseIterable {
    case run
    case plan
    case swarm
    case replay
    case `repeat`
    case shrink
    case check
    case digest
    case explain
    case measure
    case restarts
    case list
    case completion
    case manual
    case help

    init(_ description: CommandDescription) {
        guard let name = CommandName(rawValue: description.name) else {
            preconditionFailure("'\(description.name)' is not a command of gridsim")
        }
        self = name
    }
}

/// Why a command cannot be carried out, in one line for the person who typed it.
package struct CommandProblem: Error, Equatable {
    package let message: String
    /// Whether the command line itself is wrong.
    package let isMisuse: Bool

    package init(message: String, isMisuse: Bool = false) {
        self.message = message
        self.isMisuse = isMisuse
    }

    package static func misuse(_ message: String) -> CommandProblem {
        CommandProblem(message: message, isMisuse: true)
    }
}

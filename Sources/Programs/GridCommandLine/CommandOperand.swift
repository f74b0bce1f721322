/// The positional argument that follows the name of a command.
package struct CommandOperand: Equatable, Sendable {
    package let placeholder: String
    package let isRequired: Bool
    package let completion: Completion

    package init(placeholder: String, isRequired: Bool = true, completion: Completion = .nothing) {
        self.placeholder = placeholder
        self.isRequired = isRequired
        self.completion = completion
    }
}

/// An option of a command line: `--name VALUE`, or a bare `--name`.
package struct CommandOption: Equatable, Sendable {
    package let name: String
    /// What the help shows for the value: empty when there is none, in brackets when it is optional.
    package let placeholder: String
    package let completion: Completion
    /// The help text, in complete sentences.
    package let documentation: String

    package init(
        _ name: String, _ placeholder: String, _ documentation: String,
        completedBy completion: Completion = .nothing
    ) {
        self.name = name
        self.placeholder = placeholder
        self.completion = completion
        self.documentation = documentation
    }

    /// The name and the placeholder: `--seed N`.
    package var synopsis: String { placeholder.isEmpty ? name : "\(name) \(placeholder)" }

    /// Whether the next argument is always the option's value.
    var requiresValue: Bool { !placeholder.isEmpty && !placeholder.hasPrefix("[") }
}

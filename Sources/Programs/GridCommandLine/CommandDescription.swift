/// A subcommand: its name, its arguments and its documentation.
package struct CommandDescription: Equatable, Sendable {
    /// The name: one word or two.
    package let words: [String]
    package let operand: CommandOperand?
    package let options: [CommandOption]
    /// Sentences, of which the first says what the command does; empty when the program's description covers it.
    package let documentation: String

    package init(
        _ name: String, followedBy operand: CommandOperand? = nil, _ options: [CommandOption] = [],
        _ documentation: String
    ) {
        words = name.split(separator: " ").map(String.init)
        precondition((1...2).contains(words.count), "'\(name)' is not one word or two")
        self.operand = operand
        self.options = options
        self.documentation = documentation
    }

    package var name: String { words.joined(separator: " ") }

    /// The name and the operand: `key explain KEY`.
    package var synopsis: String {
        guard let operand else { return name }
        return operand.isRequired ? "\(name) \(operand.placeholder)" : "\(name) [\(operand.placeholder)]"
    }

    /// The option of this name; `nil` if the command has none.
    package func option(named name: String) -> CommandOption? { options.first { $0.name == name } }
}

extension String {
    /// The text up to the end of its first sentence, without the full stop.
    var firstSentence: String {
        let text = self + " "
        return text.firstRange(of: ". ").map { String(text[..<$0.lowerBound]) } ?? self
    }
}

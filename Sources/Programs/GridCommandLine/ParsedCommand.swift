/// A command line that fits the description of its command.
///
/// Asking for an option that the description lacks is a programmer error, so the help cannot omit one.
package struct ParsedCommand: Equatable, Sendable {
    /// One option as it was typed.
    struct Option: Equatable {
        let name: String
        let value: String?
    }

    package let description: CommandDescription
    /// What follows the name of the command; `nil` only if the description does not require it.
    package let operand: String?
    /// In the order of the command line.
    let options: [Option]

    /// The operand of a command that requires one.
    package var requiredOperand: String {
        guard let operand else { preconditionFailure("'\(description.name)' requires no operand") }
        return operand
    }

    /// Whether the option was given.
    package func contains(_ name: String) -> Bool { !occurrences(of: name).isEmpty }

    /// The value of an option; the last one, where the program allows repeats.
    package subscript(name: String) -> String? { values(of: name).last }

    /// Every value of an option, in the order of the command line.
    package func values(of name: String) -> [String] { occurrences(of: name).compactMap(\.value) }

    /// The value of an option that must be given.
    package func required(_ name: String) throws(CommandProblem) -> String {
        guard let value = self[name] else { throw .misuse("\(name) is required") }
        return value
    }

    /// The value of an option that takes an integer in `range`.
    package func number<Number: FixedWidthInteger>(
        _ name: String, in range: ClosedRange<Number>
    ) throws(CommandProblem) -> Number? {
        try values(of: name).map { text throws(CommandProblem) in
            guard let number = Number(text), range.contains(number) else {
                throw .misuse(
                    "\(name) must be an integer from \(range.lowerBound) to \(range.upperBound), not '\(text)'"
                )
            }
            return number
        }.last
    }

    private func occurrences(of name: String) -> [Option] {
        precondition(description.option(named: name) != nil, "'\(description.name)' has no option \(name)")
        return options.filter { $0.name == name }
    }
}

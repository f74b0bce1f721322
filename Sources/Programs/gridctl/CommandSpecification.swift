import GridCommandLine
import GridDeterminism

/// A command: what it is called, what it takes, and what it does.
///
/// The help, the manual page and the completion of shells are written from ``all``.
struct CommandSpecification: Sendable {
    typealias Option = CommandOption
    typealias Operand = CommandOperand

    /// The name: one word or two.
    let words: [String]
    let operand: Operand?
    let options: [Option]
    /// Sentences; the first one says what the command does.
    let documentation: String
    let run: @Sendable (inout CommandArguments) throws(CommandProblem) -> CommandResult

    init(
        _ name: String, followedBy operand: Operand? = nil, _ options: [Option], _ documentation: String,
        run: @escaping @Sendable (inout CommandArguments) throws(CommandProblem) -> CommandResult
    ) {
        words = name.split(separator: " ").map(String.init)
        self.operand = operand
        self.options = options
        self.documentation = documentation
        self.run = run
    }

    var name: String { words.joined(separator: " ") }

    /// The name with what follows it: `key explain KEY`.
    var synopsis: String {
        guard let operand else { return name }
        return operand.isRequired ? "\(name) \(operand.placeholder)" : "\(name) [\(operand.placeholder)]"
    }
}

/// What a command has to say.
struct CommandResult: Equatable, Sendable {
    /// Without the last line break; nothing is printed when it is empty.
    var text: String
    /// Whether the exit status is 0.
    var isSuccess = true
}

/// Why a command cannot be carried out, in one line for the person who typed it.
struct CommandProblem: Error, Equatable {
    let message: String
    /// Whether the arguments are wrong.
    var isMisuse = false

    static func misuse(_ message: String) -> CommandProblem {
        CommandProblem(message: message, isMisuse: true)
    }
}

/// What follows the name of a command, and what the command needs of its surroundings.
struct CommandArguments: Equatable, Sendable {
    /// What was typed behind the name; empty when nothing was.
    var operand = ""
    var now: WallTime
    /// Whether a person reads the output on a terminal that has colours.
    var hasColours = false
    private var values: [String: String] = [:]

    /// Understands what was typed for `command`: `words` follow its name.
    ///
    /// - Throws: misuse, when something is missing or means nothing.
    init(
        _ words: ArraySlice<String>, _ options: [(name: String, value: String)],
        of command: CommandSpecification, at now: WallTime
    ) throws(CommandProblem) {
        self.now = now
        var rest = words
        if let expected = command.operand {
            if let operand = rest.popFirst(), !operand.isEmpty {
                self.operand = operand
            } else if expected.isRequired {
                throw .misuse("'\(command.name)' must be followed by \(expected.placeholder)")
            }
        }
        if let word = rest.first {
            throw .misuse("unexpected argument '\(word)'; write options as --name value")
        }
        for (name, value) in options {
            guard command.options.contains(where: { $0.name == name }) else {
                throw .misuse("\(name) is not an option of this command")
            }
            guard values.updateValue(value, forKey: name) == nil else {
                throw .misuse("\(name) is given twice")
            }
        }
    }

    /// The value of an option that must be there.
    func required(_ name: String) throws(CommandProblem) -> String {
        guard let value = values[name] else { throw .misuse("\(name) is required") }
        return value
    }

    subscript(name: String) -> String? { values[name] }

    /// Whether the output is for programs.
    var wantsJSON: Bool {
        get throws(CommandProblem) {
            switch values["-o"] {
            case nil, "table": return false
            case "json": return true
            case let other?: throw .misuse("-o takes table or json, not '\(other)'")
            }
        }
    }

    /// The whole number that an option has.
    func count(_ name: String, in range: ClosedRange<Int>, standard: Int) throws(CommandProblem) -> Int {
        guard let text = values[name] else { return standard }
        guard let count = Int(text), range.contains(count) else {
            throw .misuse("\(name) takes a number from \(range.lowerBound) to \(range.upperBound)")
        }
        return count
    }
}

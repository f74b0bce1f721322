/// What somebody typed: words, and options in any place between them.
struct TypedArguments {
    /// The name of the command, then what follows it.
    private(set) var words: [String] = []
    /// Each as `--name VALUE` or `--name=VALUE`, in the order in which they were typed.
    private(set) var options: [(name: String, value: String)] = []

    /// Understands what was typed; behind `--` everything is a word.
    init(_ arguments: [String]) throws(CommandProblem) {
        var rest = arguments[...]
        while let argument = rest.popFirst() {
            if argument == "--" {
                words += rest
                return
            }
            guard argument.hasPrefix("-") else {
                words.append(argument)
                continue
            }
            if argument.hasPrefix("--"), let sign = argument.firstIndex(of: "=") {
                options.append(
                    (String(argument[..<sign]), String(argument[argument.index(after: sign)...])))
            } else if let value = rest.popFirst(), !value.hasPrefix("--") {
                options.append((argument, value))
            } else {
                throw .misuse("unexpected argument '\(argument)'; write options as --name value")
            }
        }
    }
}

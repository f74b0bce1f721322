/// Splits a command line into words and options, from left to right.
///
/// The scanner does not know which options have a value: after each option, its caller may take one.
package struct ArgumentScanner {
    /// What one argument is.
    package enum Argument: Equatable, Sendable {
        case word(String)
        /// An argument that starts with a dash; only `--name=VALUE` has an inline value.
        case option(String, inlineValue: String?)
        /// `--`, which by convention ends the options.
        case separator
    }

    private var rest: ArraySlice<String>

    /// Starts at the first of `arguments`, which do not include the name of the program.
    package init(_ arguments: [String]) {
        rest = arguments[...]
    }

    /// The next argument; `nil` at the end.
    package mutating func next() -> Argument? {
        guard let argument = rest.popFirst() else { return nil }
        guard argument.hasPrefix("-"), argument != "-" else { return .word(argument) }
        guard argument != "--" else { return .separator }
        guard argument.hasPrefix("--"), let sign = argument.firstIndex(of: "=") else {
            return .option(argument, inlineValue: nil)
        }
        return .option(String(argument[..<sign]), inlineValue: String(argument[sign...].dropFirst()))
    }

    /// Takes the next argument as the value of an option, unless there is none or it `isOption` itself.
    package mutating func takeValue(unless isOption: (String) -> Bool = { $0.hasPrefix("--") }) -> String? {
        rest.first.map(isOption) == false ? rest.removeFirst() : nil
    }

    /// Takes all remaining arguments as they are.
    package mutating func takeRest() -> [String] {
        defer { rest = [] }
        return Array(rest)
    }
}

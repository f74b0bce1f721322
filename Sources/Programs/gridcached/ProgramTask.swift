/// What the program is asked to do, by the words before its flags.
enum ProgramTask: Hashable, Sendable {
    /// Run a node: no words.
    case run
    /// Say whether a node would start with these settings: `check`.
    case check
    /// Print every setting, with where it comes from on demand: `config show [--origin]`.
    case show(withOrigins: Bool)

    /// Takes the words from the front of `arguments`; what is left are flags of settings.
    init(takingFrom arguments: inout [String]) {
        if arguments.first == "check" {
            arguments.removeFirst()
            self = .check
        } else if arguments.first == "config" {
            // `show` is the only subcommand of `config`, so it may be omitted.
            arguments.removeFirst(arguments.starts(with: ["config", "show"]) ? 2 : 1)
            let count = arguments.count
            arguments.removeAll { $0 == "--origin" }
            self = .show(withOrigins: arguments.count < count)
        } else {
            self = .run
        }
    }
}

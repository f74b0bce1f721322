import GridCommandLine

extension CommandSpecification {
    /// What `--help` prints.
    static var helpText: String {
        """
        gridctl: inspect and operate gridcached nodes

        \(all.map(\.usage).joined(separator: "\n"))

        Options

        \(text(about: allOptions))

        \(exitStatus)
        """
    }

    /// What is to be said of the commands that `name` begins with or names in part; of all when there are none.
    static func helpText(about name: String) -> String {
        let words = name.split(separator: " ").map(String.init)
        let commands = all.filter { words.starts(with: $0.words) || $0.words.starts(with: words) }
        guard !words.isEmpty, !commands.isEmpty else { return helpText }
        return commands.map { command in
            command.usage + (command.options.isEmpty ? "" : "\n\n" + text(about: command.options))
        }.joined(separator: "\n\n")
    }

    /// How the command is written, and what it does.
    private var usage: String {
        let options = options.map { "[\($0.name) \($0.placeholder)]" }
        return Self.wrapped(
            "gridctl \(synopsis) \(options.joined(separator: " "))", indentation: 0, hanging: 8)
            + "\n" + Self.wrapped(documentation, indentation: 4)
    }

    private static func text(about options: [Option]) -> String {
        options.map { option in
            "\(option.name) \(option.placeholder)\n" + wrapped(option.documentation, indentation: 4)
        }.joined(separator: "\n")
    }

    static let exitStatus =
        "Exit status: 0 on success, 1 if the command or its check fails, 2 for invalid arguments."

    /// Every option once, in the order of the commands.
    static var allOptions: [Option] {
        all.flatMap(\.options).reduce(into: []) { options, option in
            if !options.contains(option) { options.append(option) }
        }
    }

    /// Breaks `text` between words into lines of at most 100 characters.
    private static func wrapped(_ text: String, indentation: Int, hanging: Int? = nil) -> String {
        var lines: [String] = []
        for word in text.split(separator: " ") {
            if let last = lines.last, last.count + 1 + word.count <= 100 {
                lines[lines.count - 1] += " \(word)"
            } else {
                let margin = lines.isEmpty ? indentation : hanging ?? indentation
                lines.append(String(repeating: " ", count: margin) + word)
            }
        }
        return lines.joined(separator: "\n")
    }
}

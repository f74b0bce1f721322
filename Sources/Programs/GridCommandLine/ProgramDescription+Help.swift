extension ProgramDescription {
    /// What `--help` prints: the program, and one line for each command.
    package var helpText: String {
        let usage = synopses.enumerated().map { "\($0 == 0 ? "Usage:" : "      ") \(name) \($1)" }
        let parts =
            ["\(name): \(summary)", usage.joined(separator: "\n")] + paragraphs.map { wrapped($0) } + [
                table("Commands", commands.map { ($0.name, $0.documentation.firstSentence) }),
                listsOptionsInHelp
                    ? table(
                        "Options", optionGroups.flatMap(\.options).map { ($0.synopsis, $0.documentation) })
                    : "Run '\(name) help COMMAND' for the options of a command.",
                wrapped(exitStatus),
            ]
        return parts.filter { !$0.isEmpty }.joined(separator: "\n\n")
    }

    /// The help of the commands that `name` begins with or names in part; of the program when there are none.
    package func helpText(about name: String) -> String {
        let words = name.split(separator: " ").map(String.init)
        let named = commands.filter { words.starts(with: $0.words) || $0.words.starts(with: words) }
        return words.isEmpty || named.isEmpty ? helpText : named.map(helpText(of:)).joined(separator: "\n\n")
    }

    /// What `--help` prints after the name of a command: that command only.
    package func helpText(of command: CommandDescription) -> String {
        let parts = [
            "Usage: \(name) \(command.synopsis)\(command.options.isEmpty ? "" : " [OPTION]...")",
            wrapped(command.documentation),
            table("Options", command.options.map { ($0.synopsis, $0.documentation) }),
        ]
        return parts.filter { !$0.isEmpty }.joined(separator: "\n\n")
    }
}

private let helpColumnCount = 100

/// Two aligned columns below a heading; empty without rows.
private func table(_ heading: String, _ rows: [(term: String, text: String)]) -> String {
    guard let width = rows.map(\.term.count).max() else { return "" }
    let lines = rows.map { term, text in
        wrapped(text, after: "  " + term + String(repeating: " ", count: width - term.count + 2))
    }
    return (["\(heading):"] + lines).joined(separator: "\n")
}

/// Breaks `text` between words; the first line starts with `margin`, and the others are indented as far.
private func wrapped(_ text: String, after margin: String = "") -> String {
    var lines: [String] = []
    for word in text.split(separator: " ") {
        if let last = lines.last, last.count + 1 + word.count <= helpColumnCount {
            lines[lines.count - 1] += " \(word)"
        } else {
            lines.append((lines.isEmpty ? margin : String(repeating: " ", count: margin.count)) + word)
        }
    }
    return lines.joined(separator: "\n")
}

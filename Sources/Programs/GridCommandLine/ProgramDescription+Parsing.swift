extension ProgramDescription {
    /// Describes a program by its help text, which has blocks that empty lines separate.
    ///
    ///     Usage: NAME [--flag VALUE]...            the synopses; leading words in lower case name a command
    ///            NAME command [--own-flag] a|b
    ///
    ///     A paragraph.
    ///
    ///     Commands
    ///       command   Its documentation, on one line.
    ///
    ///     Title of a group
    ///       --flag VALUE
    ///           Its documentation.
    ///
    /// A command whose synopsis mentions options accepts those of all groups.
    package init(name: String, summary: String, helpText: String) {
        self.init(name: name, summary: summary)
        var commandRows: [Substring] = []
        for block in helpText.split(separator: "\n\n") {
            let lines = block.split(separator: "\n")
            if block.hasPrefix("Usage:") {
                synopses += lines.map { line in
                    line.split(separator: " ").drop { $0 != name }.dropFirst().joined(separator: " ")
                }
            } else if lines.first == "Commands" {
                commandRows += lines.dropFirst()
            } else if lines.count > 1, lines[1].hasPrefix("  -") {
                optionGroups.append(OptionGroup(title: String(lines[0]), Self.options(in: lines.dropFirst())))
            } else if !lines.isEmpty {
                paragraphs.append(block.split(whereSeparator: \.isWhitespace).joined(separator: " "))
            }
        }
        options = optionGroups.flatMap(\.options)
        commands = synopses.compactMap { command(in: $0, documentedIn: commandRows) }
    }

    private static func options(in lines: ArraySlice<Substring>) -> [CommandOption] {
        lines.indices.filter { lines[$0].hasPrefix("  -") }.map { index in
            let heading = lines[index].split(separator: " ")
            let placeholder = heading.dropFirst().joined(separator: " ")
            let text = lines[(index + 1)...].prefix { !$0.hasPrefix("  -") }
            return CommandOption(
                String(heading[0]), placeholder,
                text.flatMap { $0.split(separator: " ") }.joined(separator: " "),
                completedBy: completion(of: placeholder))
        }
    }

    private func command(in synopsis: String, documentedIn rows: [Substring]) -> CommandDescription? {
        let words = synopsis.split(separator: " ")
        let name = words.prefix { $0.allSatisfy(\.isLowercase) }
        guard !name.isEmpty else { return nil }
        let rest = words.dropFirst(name.count)
        let operand = rest.first.flatMap { word in
            word.hasPrefix("[")
                ? nil
                : CommandOperand(placeholder: String(word), completion: Self.completion(of: String(word)))
        }
        let ownFlags = rest.filter { $0.hasPrefix("[--") && $0.hasSuffix("]") }
            .map { CommandOption(String($0.dropFirst().dropLast()), "", "") }
        let takesOptions = rest.contains { $0.hasPrefix("[--") }
        let term = "  \(name.joined(separator: " "))  "
        let documentation = rows.first { $0.hasPrefix(term) }?.dropFirst(term.count).drop { $0 == " " }
        return CommandDescription(
            name.joined(separator: " "), followedBy: operand, takesOptions ? ownFlags + options : [],
            String(documentation ?? ""))
    }

    /// Files for `FILE`, and the literal choices of a placeholder such as `tcp|quic` or `HOST:PORT|off`.
    private static func completion(of placeholder: String) -> Completion {
        guard placeholder != "FILE" else { return .file }
        let choices = placeholder.split { "[|]".contains($0) }
        return .words(choices.filter { $0.allSatisfy(\.isLowercase) }.map(String.init))
    }
}

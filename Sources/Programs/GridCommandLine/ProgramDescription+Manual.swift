import GridIdentity

extension ProgramDescription {
    /// The manual page, in the macros of man(7).
    package var manualPage: String {
        let title = #".TH \#(name.uppercased()) 1 "" "GridCache \#(programVersion)" "User Commands""#
        let synopsis = synopses.map { [".B \(name)", escaped($0)] }.joined(separator: [".br"])
        let sections: [(heading: String, lines: [String])] = [
            ("NAME", ["\(name) \\- \(escaped(summary))"]),
            ("SYNOPSIS", Array(synopsis)),
            ("DESCRIPTION", Array(paragraphs.map { [escaped($0)] }.joined(separator: [".PP"]))),
            ("COMMANDS", commands.filter { !$0.documentation.isEmpty }.flatMap(manualLines)),
            ("OPTIONS", optionGroups.flatMap(manualLines)),
            ("EXIT STATUS", exitStatus.isEmpty ? [] : [escaped(exitStatus)]),
        ]
        let body = sections.filter { !$0.lines.isEmpty }.flatMap { [".SH \($0.heading)"] + $0.lines }
        // Hyphenation and justification would break the names of flags and settings apart.
        return ([title, ".nh", ".ad l"] + body).joined(separator: "\n")
    }

    private func manualLines(of command: CommandDescription) -> [String] {
        let grouped = optionGroups.flatMap(\.options)
        let specific = command.options.filter { !options.contains($0) && !$0.documentation.isEmpty }
        let names = specific.filter(grouped.contains).map(\.name)
        let own = specific.filter { !grouped.contains($0) }
        var lines = entry(command.synopsis, command.documentation)
        if !names.isEmpty { lines += [".br", escaped("Options: \(names.joined(separator: ", ")).")] }
        if !own.isEmpty { lines += [".RS"] + own.flatMap { entry($0.synopsis, $0.documentation) } + [".RE"] }
        return lines
    }

    private func manualLines(of group: OptionGroup) -> [String] {
        (group.title.isEmpty ? [] : [".SS \(escaped(group.title))"])
            + group.options.flatMap { entry($0.synopsis, $0.documentation) }
    }
}

private func entry(_ heading: String, _ text: String) -> [String] {
    [".TP", ".B " + escaped(heading), escaped(text)]
}

/// The text as roff needs it to print each character as it is typed.
private func escaped(_ text: String) -> String {
    let escaped = text.map { character in
        switch character {
        case "\\": "\\e"
        case "-": "\\-"
        case "'": "\\(aq"
        default: String(character)
        }
    }.joined()
    // A line that begins with a full stop would be a macro.
    return escaped.hasPrefix(".") ? "\\&\(escaped)" : escaped
}

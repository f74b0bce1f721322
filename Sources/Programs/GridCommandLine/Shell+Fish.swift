extension Shell {
    static func fishScript(for program: ProgramDescription) -> String {
        let groups = program.firstWords.filter { !program.secondWords(after: $0).isEmpty }
        let rules =
            ["-f"] + program.options.map(fishRule) + groups.map { "-n __fish_use_subcommand -a \($0)" }
            + program.commands.flatMap { fishRules(for: $0, besides: program.options) }
        let lines = rules.map { "complete -c \(program.name) \($0)" }
        return (["# ~/.config/fish/completions/\(program.name).fish"] + lines).joined(separator: "\n")
    }

    private static func fishRules(for command: CommandDescription, besides global: [CommandOption])
        -> [String]
    {
        let last = command.words[command.words.count - 1]
        let isNext =
            command.words.count == 1
            ? "__fish_use_subcommand" : "__fish_seen_subcommand_from \(command.words[0])"
        var arguments = command.options.filter { !global.contains($0) }.map(fishRule)
        if let completion = command.operand?.completion, completion != .nothing {
            arguments.append(fishOffer(completion))
        }
        return ["-n '\(isNext)' -a \(last) -d \(fishQuoted(command.documentation.firstSentence))"]
            + arguments.map { "-n '__fish_seen_subcommand_from \(last)' \($0)" }
    }

    private static func fishRule(for option: CommandOption) -> String {
        let name =
            option.name.hasPrefix("--") ? "-l \(option.name.dropFirst(2))" : "-s \(option.name.dropFirst())"
        let value = option.requiresValue ? " -r \(fishOffer(option.completion))" : ""
        return "\(name)\(value) -d \(fishQuoted(option.documentation.firstSentence))"
    }

    private static func fishOffer(_ completion: Completion) -> String {
        let words = completion.words + (completion.paths == .folders ? ["(__fish_complete_directories)"] : [])
        return (completion.paths == .files ? "-F" : "-f")
            + (words.isEmpty ? "" : " -a '\(words.joined(separator: " "))'")
    }

    private static func fishQuoted(_ text: String) -> String {
        "'" + text.map { $0 == "'" || $0 == "\\" ? "\\\($0)" : String($0) }.joined() + "'"
    }
}

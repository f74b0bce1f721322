extension ProgramDescription {
    /// Finds the command that `arguments` name, and checks them against its description.
    ///
    /// Options may stand anywhere, as `--name VALUE` or `--name=VALUE`. After `--` every argument is a word.
    package func parse(_ arguments: [String]) throws(CommandProblem) -> ParsedCommand {
        let (words, options) = split(arguments)
        let command = try command(startingWith: words)
        for (index, option) in options.enumerated() {
            try check(option, of: command)
            guard allowsRepeatedOptions || !options[..<index].contains(where: { $0.name == option.name })
            else {
                throw .misuse("\(option.name) is repeated")
            }
        }
        var operands = words.dropFirst(command.words.count)
        let operand = command.operand == nil ? nil : operands.popFirst()
        if let expected = command.operand, expected.isRequired, operand == nil {
            throw .misuse("missing argument \(expected.placeholder)")
        }
        if let surplus = operands.first { throw .misuse("unexpected argument '\(surplus)'") }
        return ParsedCommand(description: command, operand: operand, options: options)
    }

    /// The command whose name `words` begin with.
    package func command(startingWith words: [String]) throws(CommandProblem) -> CommandDescription {
        if let command = commands.first(where: { words.starts(with: $0.words) }) { return command }
        let choices = "commands: \(firstWords.joined(separator: ", "))"
        guard let first = words.first else { throw .misuse("missing command; \(choices)") }
        let followers = secondWords(after: first)
        guard let last = followers.last else { throw .misuse("unknown command '\(first)'; \(choices)") }
        let choice =
            followers.count == 1 ? last : "\(followers.dropLast().joined(separator: ", ")) or \(last)"
        throw .misuse("'\(first)' must be followed by \(choice), not '\(words.dropFirst().first ?? "")'")
    }

    /// Splits the arguments before the command is known, so an option must take a value in all commands that have it, or in none.
    private func split(_ arguments: [String]) -> (words: [String], options: [ParsedCommand.Option]) {
        let known = commands.flatMap(\.options)
        func isOption(_ argument: String) -> Bool {
            guard allowsDashedValues else { return argument.hasPrefix("--") }
            return known.contains { $0.name == argument.prefix { $0 != "=" } }
        }
        var scanner = ArgumentScanner(arguments)
        var (words, options) = ([String](), [ParsedCommand.Option]())
        while let argument = scanner.next() {
            switch argument {
            case .word(let word): words.append(word)
            case .separator: words += scanner.takeRest()
            case .option(let name, let inlineValue):
                let isFlag = known.contains { $0.name == name && !$0.requiresValue }
                let value = inlineValue ?? (isFlag ? nil : scanner.takeValue(unless: isOption))
                options.append(ParsedCommand.Option(name: name, value: value))
            }
        }
        return (words, options)
    }

    private func check(_ typed: ParsedCommand.Option, of command: CommandDescription) throws(CommandProblem) {
        guard let option = command.option(named: typed.name) else {
            let names = command.options.map(\.name).joined(separator: ", ")
            let choices = names.isEmpty ? "this command has none" : "options: \(names)"
            throw .misuse("unknown option '\(typed.name)'; \(choices)")
        }
        guard option.requiresValue == (typed.value != nil) else {
            throw .misuse("\(option.name) \(option.requiresValue ? "requires a value" : "takes no value")")
        }
    }
}

private import GridCollections

// COMMAND and its subcommands, which describe the command table.
extension CommandTable {
    static func describeAllCommands(_ request: RESPRequest, _ client: inout ClientState) -> CommandOutcome {
        let commands = client.describedTable.commands
        client.reply.beginArray(count: commands.count)
        for command in commands { client.reply.write(command) }
        return .replied
    }

    static func countCommands(_ request: RESPRequest, _ client: inout ClientState) -> CommandOutcome {
        client.reply.writeInteger(Int64(client.describedTable.commands.count))
        return .replied
    }

    /// `COMMAND INFO [name …]`: all commands when none is named.
    static func describeCommands(
        _ request: RESPRequest, _ client: inout ClientState
    ) throws(CommandError) -> CommandOutcome {
        guard request.count > 2 else { return describeAllCommands(request, &client) }
        // The description of a command is much longer than its name.
        guard request.count - 2 <= 1024 else {
            throw CommandError("ERR at most 1024 commands can be described at once")
        }
        client.reply.beginArray(count: request.count - 2)
        for index in 2..<request.count {
            if let command = client.describedTable.command(withFullName: request.bytes(at: index)) {
                client.reply.write(command)
            } else {
                client.reply.writeNull()
            }
        }
        return .replied
    }

    /// `COMMAND DOCS [name …]`: all commands when none is named; unknown ones are left out.
    static func explainCommands(_ request: RESPRequest, _ client: inout ClientState) -> CommandOutcome {
        var named: [CommandSpecification] = []
        for index in 2..<request.count {
            guard let command = client.describedTable.command(withFullName: request.bytes(at: index)) else {
                continue
            }
            if !named.contains(where: { $0 === command }) { named.append(command) }
        }
        client.reply.writeManuals(of: request.count == 2 ? client.describedTable.commands : named)
        return .replied
    }

    /// `CLIENT HELP` and its like: the names of the subcommands.
    static func listSubcommands(_ request: RESPRequest, _ client: inout ClientState) -> CommandOutcome {
        let subcommands = client.describedTable.command(named: request.span(at: 0))?.subcommands ?? []
        client.reply.beginArray(count: 1 + subcommands.count)
        let container = request.text(at: 0).uppercased()
        client.reply.writeSimpleString("\(container) <subcommand> [<argument> ...]. Subcommands are:")
        for subcommand in subcommands { client.reply.writeSimpleString(subcommand.lastName.uppercased()) }
        return .replied
    }

    /// `COMMAND LIST [FILTERBY MODULE name | ACLCAT category | PATTERN pattern]`.
    static func listCommands(
        _ request: RESPRequest, _ client: inout ClientState
    ) throws(CommandError) -> CommandOutcome {
        var commands = client.describedTable.commands.flatMap { [$0] + $0.subcommands }
        if request.count == 5, request.isKeyword("FILTERBY", at: 2) {
            if request.isKeyword("MODULE", at: 3) {
                commands = []
            } else if request.isKeyword("ACLCAT", at: 3) {
                let category = "@" + request.text(at: 4).lowercased()
                commands = commands.filter { $0.categories.contains(category) }
            } else if request.isKeyword("PATTERN", at: 3) {
                let pattern = GlobPattern(request.bytes(at: 4), ignoringCase: true)
                commands = commands.filter { pattern.matches($0.name) }
            } else {
                throw .syntax
            }
        } else if request.count != 2 {
            throw .syntax
        }
        client.reply.beginArray(count: commands.count)
        for command in commands { client.reply.writeBulk(command.name) }
        return .replied
    }

    /// `COMMAND GETKEYS command argument …`.
    static func findKeys(
        _ request: RESPRequest, _ client: inout ClientState
    ) throws(CommandError) -> CommandOutcome {
        guard var command = client.describedTable.command(named: request.span(at: 2)) else {
            throw CommandError("ERR Invalid command specified")
        }
        if !command.subcommands.isEmpty {
            guard let subcommand = command.subcommand(named: request.span(at: 3)) else {
                throw CommandError("ERR Invalid command specified")
            }
            command = subcommand
        }
        let argumentCount = request.count - 2
        guard command.keys != .none, !command.keys.areChannels else {
            throw CommandError("ERR The command has no key arguments")
        }
        guard command.argumentCounts.contains(argumentCount) else {
            throw CommandError("ERR Invalid number of arguments specified for command")
        }
        let described = RESPRequest(arguments: request.bytes(from: 2))
        let indices = command.keys.indices(in: described)
        client.reply.beginArray(count: indices.count)
        for index in indices { client.reply.writeBulk(described.span(at: index)) }
        return .replied
    }
}

extension CommandTable {
    /// The command with this name, which is `container|name` for a subcommand.
    fileprivate func command(withFullName name: [UInt8]) -> CommandSpecification? {
        guard let bar = name.firstIndex(of: UInt8(ascii: "|")) else { return command(named: name.span) }
        let container = command(named: name.span.extracting(..<bar))
        return container?.subcommand(named: name.span.extracting((bar + 1)...))
    }
}

extension ClientState {
    fileprivate var describedTable: CommandTable { .of(configuration.dialect) }
}

extension RESPWriter {
    /// Writes the ten fields by which Redis describes a command.
    ///
    /// The ninth field, the key specifications, is left empty. It would only describe key positions in more detail than the fourth to
    /// sixth fields do.
    fileprivate mutating func write(_ command: CommandSpecification) {
        beginArray(count: 10)
        writeBulk(command.name)
        writeInteger(Int64(command.arity))
        writeStatusSet(command.flags.names)
        writeInteger(Int64(command.keys.first))
        writeInteger(Int64(command.keys.last))
        writeInteger(Int64(command.keys.step))
        writeStatusSet(command.categories)
        beginSet(count: 0)
        beginSet(count: 0)
        beginArray(count: command.subcommands.count)
        for subcommand in command.subcommands { write(subcommand) }
    }

    mutating func writeStatusSet(_ names: [String]) {
        beginSet(count: names.count)
        for name in names { writeSimpleString(name) }
    }
}

private import GridDeterminism

// SLOWLOG: the commands that took long.
extension CommandTable {
    /// `SLOWLOG GET [count]`: returns ten entries by default, and all for −1.
    static func tellSlowCommands(
        _ request: RESPRequest, _ client: inout ClientState
    ) throws(CommandError) -> CommandOutcome {
        guard request.count <= 3 else { throw .wrongArgumentCount(of: "slowlog|get") }
        let count = request.count == 3 ? request.integer(at: 2) : 10
        guard let count, count >= -1 else {
            throw CommandError("ERR count should be greater than or equal to -1")
        }
        let all = client.facilities.slowLog.entries
        let entries = count == -1 ? all[...] : all.prefix(Int(min(count, Int64(all.count))))
        client.reply.beginArray(count: entries.count)
        for entry in entries {
            client.reply.beginArray(count: 6)
            client.reply.writeInteger(entry.number)
            client.reply.writeInteger(Int64(entry.beganAt.milliseconds / 1_000))
            client.reply.writeInteger(Int64(entry.duration / .microseconds(1)))
            client.reply.beginArray(count: entry.arguments.count)
            for argument in entry.arguments { client.reply.writeBulk(argument) }
            client.reply.writeBulk(entry.remoteAddress)
            client.reply.writeBulk(entry.clientName)
        }
        return .replied
    }

    static func countSlowCommands(_ request: RESPRequest, _ client: inout ClientState) -> CommandOutcome {
        client.reply.writeInteger(Int64(client.facilities.slowLog.entries.count))
        return .replied
    }

    static func forgetSlowCommands(_ request: RESPRequest, _ client: inout ClientState) -> CommandOutcome {
        client.facilities.slowLog.removeAll()
        client.reply.writeOkay()
        return .replied
    }
}

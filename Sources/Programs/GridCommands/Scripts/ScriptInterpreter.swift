import GridDeterminism
import GridIdentity

/// Runs scripts on a ``Workspace``, and carries out their commands; it keeps its buffers for the next run.
struct ScriptInterpreter: Sendable {
    private var request = RESPRequest()
    /// Takes the place of the client's writer during a run.
    private var replies = RESPWriter()

    /// Runs the script that was read from `bytes`, and writes its reply unless it has to run again.
    mutating func run(
        _ call: ScriptCall, _ bytes: Span<UInt8>, on workspace: inout Workspace, for client: inout ClientState
    )
        throws(CommandError)
    {
        let (facilities, earlierWeight) = (client.facilities, workspace.weight)
        var (monitored, byteCount, nanoseconds) = ([RESPRequest](), 0, client.scriptNanoseconds)
        // A `SELECT` in a script applies only to that script.
        let selected = (client.keySpace, client.followsRedirections)
        swap(&client.reply, &replies)
        client.isScripted = true
        workspace.expectCommands(forByteCount: bytes.count - call.code.upperBound)
        let outcome = call.run(
            bytes, speaking: replies.version, as: client.configuration.advertisedRedisVersion,
            seed: client.random.next(),
            timeLimitInMilliseconds: client.configuration.scriptTimeLimitInMilliseconds,
            maximumReplyByteCount: client.configuration.maximumReplyByteCount,
            nanoseconds: &nanoseconds, replyingTo: &replies
        ) { command in
            command.spell(into: &request)
            client.reply.version = command.version
            if facilities.isOverheard {
                byteCount += request.byteCount
                if byteCount <= CommandMonitor.maximumScriptedByteCount { monitored.append(request) }
            }
            defer { client.reply.forgetOutput() }
            return workspace.admitsCommand(request)
                && Self.carryOut(request, isReadOnly: call.isReadOnly, on: &workspace, &client)
                && command.answer(client.reply.output, weight: workspace.weight - earlierWeight)
        }
        if client.reply.hasErrors { _ = client.reply.takeErrors() }
        swap(&client.reply, &replies)
        (client.keySpace, client.followsRedirections) = selected
        (client.isScripted, client.scriptNanoseconds) = (false, nanoseconds)
        if case .refused(let reason) = outcome {
            workspace.refusal = CommandError(message: reason)
            throw CommandError(message: Array("ERR ".utf8) + reason)
        }
        guard !monitored.isEmpty, outcome == .replied, !workspace.isInterrupted else { return }
        for request in monitored where CommandTable.standard.isToldToMonitors(request) {
            facilities.tell(request, of: client, isScripted: true)
        }
    }

    /// Carries out a command of the script and writes its reply; returns `false` when the script has to begin again.
    private static func carryOut(
        _ request: RESPRequest, isReadOnly: Bool, on workspace: inout Workspace, _ client: inout ClientState
    ) -> Bool {
        do throws(CommandError) {
            let table = CommandTable.standard
            let handler = try table.scriptedHandler(of: request, isReadOnly: isReadOnly, for: client)
            if workspace.keepsJournal { workspace.noteBeginning(of: request, for: client) }
            let outcome =
                request.namesKeysAsStored(in: client.keySpace)
                ? try handler(request, &client)
                : try handler(table.localized(request, client.keySpace), &client)
            switch workspace.finish(outcome, &client) {
            case .replied: break
            case .interrupted: return false
            case .impossible: throw .notInScripts
            }
        } catch {
            client.reply.writeError(error.message)
        }
        return true
    }
}

extension CommandTable {
    /// Finds what a script asks for; the errors are not those that a client gets.
    fileprivate func scriptedHandler(
        of request: RESPRequest, isReadOnly: Bool, for client: ClientState
    ) throws(CommandError) -> CommandHandler {
        guard let command = specification(of: request) else {
            throw CommandError("ERR Unknown Redis command called from script")
        }
        guard command.argumentCounts.contains(request.count), let handler = command.handler else {
            throw CommandError("ERR Wrong number of args calling Redis command from script")
        }
        guard !command.flags.contains(.notInScripts) else { throw .notInScripts }
        guard !isReadOnly || !command.flags.contains(.writes) && !command.publishes else {
            throw CommandError("ERR Write commands are not allowed from read-only scripts.")
        }
        if client.isRestricted { try client.authorize(request, as: command) }
        return handler
    }
}

extension CommandError {
    fileprivate static var notInScripts: CommandError {
        CommandError("ERR This Redis command is not allowed from script")
    }
}

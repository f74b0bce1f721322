import GridIdentity
import GridNode
import GridReplication

// EVAL and what belongs to it. A script runs at the primary of its keys, or else like a transaction; see ``Rehearsal``.
extension CommandTable {
    /// `EVAL script count [key …] [argument …]`.
    static func evaluate(
        _ request: RESPRequest, _ client: inout ClientState
    ) throws(CommandError) -> CommandOutcome {
        try evaluate(request, &client, isReadOnly: false)
    }

    static func evaluateReadOnly(
        _ request: RESPRequest, _ client: inout ClientState
    ) throws(CommandError) -> CommandOutcome {
        try evaluate(request, &client, isReadOnly: true)
    }

    private static func evaluate(
        _ request: RESPRequest, _ client: inout ClientState, isReadOnly: Bool
    ) throws(CommandError) -> CommandOutcome {
        let known = client.facilities.scripts.script(withText: request.span(at: 1))
        let call = try ScriptCall(known ?? Script(request.bytes(at: 1)), request, isReadOnly: isReadOnly)
        if known == nil { client.facilities.scripts.insert(call.script) }
        return call.begin(client)
    }

    /// `EVALSHA digest count [key …] [argument …]`.
    static func evaluateKnown(
        _ request: RESPRequest, _ client: inout ClientState
    ) throws(CommandError) -> CommandOutcome {
        try evaluateKnown(request, &client, isReadOnly: false)
    }

    static func evaluateKnownReadOnly(
        _ request: RESPRequest, _ client: inout ClientState
    ) throws(CommandError) -> CommandOutcome {
        try evaluateKnown(request, &client, isReadOnly: true)
    }

    private static func evaluateKnown(
        _ request: RESPRequest, _ client: inout ClientState, isReadOnly: Bool
    ) throws(CommandError) -> CommandOutcome {
        guard let script = client.facilities.scripts.script(withDigest: request.text(at: 1)) else {
            throw CommandError("NOSCRIPT No matching script. Please use EVAL.")
        }
        return try ScriptCall(script, request, isReadOnly: isReadOnly).begin(client)
    }

    static func loadScript(
        _ request: RESPRequest, _ client: inout ClientState
    ) throws(CommandError) -> CommandOutcome {
        let script = Script(request.bytes(at: 2))
        _ = try script.isReadOnly
        if let problem = script.problem {
            throw CommandError("ERR Error compiling script (new function): \(problem)")
        }
        client.facilities.scripts.insert(script)
        client.reply.writeBulk(script.digest)
        return .replied
    }

    static func findScripts(_ request: RESPRequest, _ client: inout ClientState) -> CommandOutcome {
        client.reply.beginArray(count: request.count - 2)
        for index in 2..<request.count {
            let isKnown = client.facilities.scripts.script(withDigest: request.text(at: index)) != nil
            client.reply.writeInteger(isKnown ? 1 : 0)
        }
        return .replied
    }

    static func forgetScripts(
        _ request: RESPRequest, _ client: inout ClientState
    ) throws(CommandError) -> CommandOutcome {
        let isValid =
            request.count == 2
            || request.count == 3 && (request.isKeyword("SYNC", at: 2) || request.isKeyword("ASYNC", at: 2))
        guard isValid else { throw CommandError("ERR SCRIPT FLUSH only support SYNC|ASYNC option") }
        client.facilities.scripts.removeAll()
        client.reply.writeOkay()
        return .replied
    }

    /// Scripts end by themselves, at the latest at their limit.
    static func killScript(
        _ request: RESPRequest, _ client: inout ClientState
    ) throws(CommandError) -> CommandOutcome {
        throw CommandError("NOTBUSY No scripts in execution right now.")
    }
}

extension ScriptCall {
    /// Reads what a client gives a script: how many keys there are, the keys, and other arguments.
    fileprivate convenience init(_ script: Script, _ request: RESPRequest, isReadOnly: Bool)
        throws(CommandError)
    {
        guard let count = request.integer(at: 2) else { throw .notAnInteger }
        guard count <= request.count - 3 else {
            throw CommandError("ERR Number of keys can't be greater than number of args")
        }
        guard count >= 0 else { throw CommandError("ERR Number of keys can't be negative") }
        let isReadOnly = try script.isReadOnly || isReadOnly
        self.init(
            script: script, keys: (3..<3 + Int(count)).map { request.bytes(at: $0) },
            arguments: request.bytes(from: 3 + Int(count)), isReadOnly: isReadOnly)
    }

    fileprivate func begin(_ client: borrowing ClientState) -> CommandOutcome {
        let named = client.keySpace == .zero ? keys : keys.map(client.keySpace.name)
        return .rehearse(
            Rehearsal(of: named, script: self) { [self] workspace, client throws(CommandError) in
                try perform(on: &workspace, &client)
            })
    }

    /// Asks the primary of `keys` to run the script; `nil` when it has to run at this node.
    func request(on keys: [[UInt8]], for client: inout ClientState) -> CacheRequest? {
        // Monitors, keyspace notifications and tracking follow the commands at the node of the client.
        guard client.facilities.hostsScripts, !script.avoidsPrimary(at: client.now), client.decidesAtOnce,
            client.tracking.mode == nil, client.facilities.replica?.collections.isOpen == true,
            let slot = keys.first.map({ KeySlot(of: $0.span) }),
            keys.count < SlotTransaction.maximumStepCount,
            arguments.reduce(0, { $0 + $1.count }) <= ForwardedScript.maximumByteCount,
            keys.allSatisfy({ KeySlot(of: $0.span) == slot })
        else { return nil }
        let transaction = SlotTransaction(
            running: ForwardedScript(self, of: &client).bytes, on: keys, isReadOnly: isReadOnly)
        let limit = min(ForwardedScript.maximumByteCount, client.configuration.limits.maximumBulkByteCount)
        guard transaction.byteCount <= limit else { return nil }
        let concern = client.configuration.writeConcern
        return .transaction(transaction, concern: concern == .local || isReadOnly ? .one : concern)
    }

    /// Runs the script on a workspace, and writes its reply unless it has to run again.
    func perform(on workspace: inout Workspace, _ client: inout ClientState) throws(CommandError) {
        var trial = client
        trial.isScripted = true
        let (facilities, earlierWeight) = (client.facilities, workspace.weight)
        var (monitored, byteCount) = ([RESPRequest](), 0)
        let outcome = run(for: &client) { request, speaksThree, usedKeyCount, reply in
            trial.reply.version = speaksThree ? .three : .two
            byteCount += request.byteCount
            if facilities.isOverheard, byteCount <= CommandMonitor.maximumScriptedByteCount {
                monitored.append(request)
            }
            trial.tracking.noteScripted(request)
            guard workspace.admitsCommand(), carryOut(request, on: &workspace, &trial) else {
                return false
            }
            usedKeyCount = workspace.weight - earlierWeight
            defer { trial.reply.forgetOutput() }
            return reply(trial.reply.output)
        }
        client.tracking.scriptedReadCount = trial.tracking.scriptedReadCount
        client.random = trial.random
        switch outcome {
        case .replied where workspace.isInterrupted: break
        case .replied:
            for request in monitored where CommandTable.standard.isToldToMonitors(request) {
                facilities.tell(request, of: client, isScripted: true)
            }
        case .interrupted: break
        case .refused(let reason): throw CommandError(message: Array("ERR ".utf8) + reason)
        }
    }

    /// Carries out a command of the script and writes its reply; returns `false` when the script has to begin again.
    private func carryOut(
        _ request: RESPRequest, on workspace: inout Workspace, _ client: inout ClientState
    ) -> Bool {
        do throws(CommandError) {
            let table = CommandTable.standard
            let handler = try table.scriptedHandler(of: request, isReadOnly: isReadOnly, for: client)
            let outcome =
                client.keySpace == .zero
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
        guard !isReadOnly || !command.flags.contains(.writes) && command.name != "publish" else {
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

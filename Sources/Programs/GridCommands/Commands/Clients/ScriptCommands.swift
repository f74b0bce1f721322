// EVAL and what belongs to it. A script runs at the primary of its keys, or else like a transaction; see ``OptimisticTransaction``.
extension CommandTable {
    /// `EVAL` and its variants.
    static func evaluate(_ request: RESPRequest, _ client: inout ClientState) throws(CommandError)
        -> CommandOutcome
    {
        .runOptimistically(try ScriptRequest(request, of: client).optimisticTransaction)
    }

    static func loadScript(
        _ request: RESPRequest, _ client: inout ClientState
    ) throws(CommandError) -> CommandOutcome {
        let script = Script(request.bytes(at: 2))
        _ = try script.isReadOnly
        if let problem = script.problem {
            throw CommandError("ERR Error compiling script (new function): \(problem)")
        }
        guard client.facilities.scripts.load(script) else {
            throw CommandError(
                "OOM the loaded scripts would exceed \(ScriptLibrary.maximumLoadedByteCount >> 20) MiB; pass values as arguments, and run SCRIPT FLUSH"
            )
        }
        client.reply.writeBulk(script.digest)
        return .replied
    }

    static func findScripts(_ request: RESPRequest, _ client: inout ClientState) -> CommandOutcome {
        client.reply.beginArray(count: request.count - 2)
        for index in 2..<request.count {
            let isKnown = client.facilities.scripts.script(withDigest: request.span(at: index)) != nil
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

    /// `SCRIPT KILL`: always replies `NOTBUSY`, because scripts end by themselves, at the latest at their time limit.
    static func killScript(
        _ request: RESPRequest, _ client: inout ClientState
    ) throws(CommandError) -> CommandOutcome {
        throw CommandError("NOTBUSY No scripts in execution right now.")
    }
}

import GridIdentity
import GridNode
import GridReplication

/// What a client asks with `EVAL` or one of its variants: `script count [key …] [argument …]`.
struct ScriptRequest: Sendable {
    /// A longer call runs at the entry node.
    private static var maximumForwardedByteCount: Int { 1 << 20 }

    let script: Script
    let isReadOnly: Bool
    /// The declared keys, under their stored names.
    let keys: [[UInt8]]
    /// See ``ScriptCall``.
    let call: [UInt8]

    @inline(__always)
    init(_ request: borrowing RESPRequest, of client: borrowing ClientState) throws(CommandError) {
        let (name, library) = (request.span(at: 0), client.facilities.scripts)
        let isNamed = name.count > 4 && name[4] != UInt8(ascii: "_")
        let known =
            isNamed
            ? library.script(withDigest: request.span(at: 1)) : library.script(withText: request.span(at: 1))
        guard known != nil || !isNamed else {
            throw CommandError("NOSCRIPT No matching script. Please use EVAL.")
        }
        guard let count = request.integer(at: 2) else { throw .notAnInteger }
        guard count <= request.count - 3 else {
            throw CommandError("ERR Number of keys can't be greater than number of args")
        }
        guard count >= 0 else { throw CommandError("ERR Number of keys can't be negative") }
        let script = known ?? Script(request.bytes(at: 1))
        (self.script, isReadOnly) = (
            script, try script.isReadOnly || name[name.count - 3] == UInt8(ascii: "_")
        )
        if known == nil { library.insert(script) }
        var keys = count > 0 ? [client.keySpace.name(of: request.bytes(at: 3))] : []
        for index in 3 + keys.count..<3 + Int(count) {
            keys.append(client.keySpace.name(of: request.bytes(at: index)))
        }
        self.keys = keys
        call = ScriptCall.bytes(
            of: script, request, keyCount: Int(count), isReadOnly: isReadOnly, for: client)
    }

    /// With which concern the primary of `keys` is to run the script; `nil` when it has to run at this node.
    @inline(__always)
    func concern(on keys: [[UInt8]], for client: borrowing ClientState) -> WriteConcern? {
        // Monitors, keyspace notifications and tracking observe commands at the entry node, so they require running the script there.
        guard client.facilities.hostsScripts,
            !script.habits.usesUndeclaredKeys.holds(by: client.facilities.lockTimer),
            client.decidesAtOnce,
            client.tracking.mode == nil,
            (1..<SlotTransaction.maximumStepCount).contains(keys.count),
            keys.count == 1 || Set(keys.map { KeySlot(of: $0.span) }).count == 1,
            keys.reduce(call.count + keys[0].count, { $0 + $1.count })
                <= min(Self.maximumForwardedByteCount, client.configuration.limits.maximumBulkByteCount)
        else { return nil }
        let concern = client.writeConcern
        return concern == .local || isReadOnly ? .one : concern
    }

    /// The script as an optimistic transaction, which first tries to send it to the primary if that is allowed.
    var optimisticTransaction: OptimisticTransaction {
        OptimisticTransaction(of: keys, script: self, wholeKeyCount: 0) {
            [call, keys] workspace, client throws(CommandError) in
            guard let parts = ScriptCall(call.span) else {
                preconditionFailure("a call that was made here cannot be read")
            }
            var interpreter = ScriptInterpreter()
            let readCount = workspace.reads?.readCount ?? 0
            try interpreter.run(parts, call.span, on: &workspace, for: &client)
            workspace.reads?.noteEndOfScript(declaring: keys, since: readCount)
        }
    }
}

import GridNode
import GridPlacement
import GridReplication

/// `WAIT count milliseconds`: how many owners besides the primary are known to have the connection's writes.
enum WaitCommand {
    static let specification = CommandSpecification("wait", arity: 3, .notInScripts, .connection, wait)

    private static func wait(_ request: RESPRequest, _ client: inout ClientState) throws(CommandError)
        -> CommandOutcome
    {
        guard let count = request.integer(at: 1) else { throw .notAnInteger }
        guard let timeout = request.integer(at: 2) else {
            throw CommandError("ERR timeout is not an integer or out of range")
        }
        guard timeout >= 0 else { throw CommandError("ERR timeout is negative") }
        let ownerCount = max(1, client.facilities.replica?.ownership.table.ownerCount ?? 1)
        let confirmed = max(1, client.weakestConcern.requiredCopies(ownerCount: ownerCount)) - 1
        // As in Redis, it does not wait within a transaction.
        guard count > confirmed, confirmed < ownerCount - 1, !client.transaction.isQueueing,
            !client.transaction.isExecuting, client.rehearsedMicroseconds == nil
        else {
            client.reply.writeInteger(Int64(confirmed))
            return .replied
        }
        return .survey(.delivery(within: timeout == 0 ? nil : .milliseconds(timeout))) { findings, client in
            client.reply.writeInteger(Int64(findings.isDelivered ? ownerCount - 1 : confirmed))
            return .replied
        }
    }
}

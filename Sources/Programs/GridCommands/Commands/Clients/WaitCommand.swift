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
        let replica = client.facilities.replica
        let ownerCount = max(1, replica?.ownership.table.ownerCount ?? 1)
        let guaranteed = max(1, client.weakestConcern.requiredCopies(ownerCount: ownerCount)) - 1
        // As in Redis, it does not wait within a transaction.
        guard let replica, count > guaranteed, guaranteed < ownerCount - 1, !client.transaction.isExecuting
        else {
            client.reply.writeInteger(Int64(guaranteed))
            return .replied
        }
        let (wanted, ownership) = (min(Int(count), ownerCount - 1), replica.ownership)
        let sources = client.writes.beginWait(asCommand: client.commandNumber, at: replica, under: ownership)
        let question = ReplicaQuestion(
            sources: sources, wantedCount: wanted, includesDirectWrites: client.writes.includesDirectWrites,
            timeout: timeout == 0 ? nil : .milliseconds(timeout))
        return .clusterQuery(.delivery(question)) { findings, client in
            client.writes.endWait(for: wanted, with: findings.replicas, under: ownership)
            client.reply.writeInteger(Int64(max(guaranteed, findings.replicas.count)))
            return .replied
        }
    }
}

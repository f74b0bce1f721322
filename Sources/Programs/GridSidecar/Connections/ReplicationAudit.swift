import GridCommands
import GridDriver
import GridNode
import GridPlacement
import GridReplication
import GridVersioning

/// Finds out now and then how many replicas hold the forwarded writes of a loop's connections.
///
/// Only a write's primary knows that. Without this, its crash would make the next `WAIT` report 0 for writes that were replicated long
/// before. A run costs one message to each member that has made writes since the last one, however many connections there are.
enum ReplicationAudit {
    private typealias Item = (connection: RESPConnection, writes: WriteTrail.Writes)

    private static let timeout = Duration.seconds(1)

    static func run(for connections: some Sequence<RESPConnection>) {
        var items: [OriginTag: [Item]] = [:]
        for connection in connections where connection.auditing != nil {
            for writes in connection.writes.unconfirmed {
                items[writes.source.origin, default: []].append((connection, writes))
            }
        }
        for (origin, items) in items { ask(origin, about: items) }
    }

    private static func ask(_ origin: OriginTag, about items: [Item]) {
        guard let (plane, replica) = items.first?.connection.auditing,
            let since = items.map(\.writes.source.since).min()
        else { return }
        let table = replica.ownership.ordering
        guard table.ownerCount > 1 else { return }
        let question = ReplicaQuestion(
            sources: [ReplicaQuestion.Source(origin: origin, since: since)],
            wantedCount: table.ownerCount - 1,
            includesDirectWrites: items.contains { $0.connection.writes.includesDirectWrites },
            timeout: timeout)
        plane.perform(.delivery(question)) { result in
            guard case .success(let findings) = result, findings.replicas != .unknown else { return }
            for (connection, writes) in items {
                connection.writes.confirm(writes, count: findings.replicas.count, under: table.fingerprint)
            }
        }
    }
}

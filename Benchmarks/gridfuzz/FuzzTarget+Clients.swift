import GridCommands
import GridDeterminism
import GridNode
import GridReplication
import GridStore
import GridVersioning

/// Where the clients of a node are served that owns every key.
final class ClientHost {
    private let replica = Founder().servingReplica()
    private let tally: CommandTally
    private var configuration = SessionConfiguration()
    /// The lines of a users file.
    private let users: String?
    /// What decides the requests, unless their answers are made up.
    private var plane: DataPlane?

    init(_ dialect: ClientDialect, users: String? = nil, keepsEntries: Bool = false) {
        tally = CommandTally(for: dialect)
        configuration.dialect = dialect
        self.users = users
        guard keepsEntries else { return }
        var effects = DataPlaneEffects()
        plane = DataPlane(local: Founder.identity, replica: replica, configuration: DataPlaneConfiguration())
        plane?.ownershipChanged(to: replica.ownership, at: Founder.now, into: &effects)
    }

    /// Has a session answer a client that sends `bytes` and nothing else, and forgets what it has stored.
    ///
    /// - Returns: the replies that were not yet delivered when the session had no more to do.
    @discardableResult
    func serve(_ bytes: Span<UInt8>) -> [UInt8] {
        let now = Founder.now.wall
        let connection = ClientConnection(id: 1, remoteAddress: "a:1", localAddress: "b:1", openedAt: now)
        // A directory remembers wrong passwords, so each client gets its own. The lines are valid.
        let facilities = ClientFacilities(
            users: users.flatMap { try? UserDirectory($0) },
            replica: configuration.dialect == .memcached || plane != nil ? replica : nil)
        var session = CommandSession(
            connection: connection, configuration: configuration, facilities: facilities, tally: tally)
        defer { if !replica.store.isEmpty { replica.store.removeAll() } }
        if session.receive(bytes, at: now, using: replica) { return session.takeOutput() }
        while true {
            switch session.next(at: now, using: replica) {
            case .performAll(let requests): session.resume(with: requests.map(answer))
            case .dispatch:
                for (request, _, ticket) in CacheRequest.copies({ session.offerRequests(to: $0) }) {
                    _ = session.resume(with: answer(request), for: ticket)
                }
            case .clusterQuery: session.resume(with: .success(ClusterQueryResults()))
            case .administer: session.resume(with: AdministrativeAnswer.done)
            case .resubscribe, .track, .monitor: break
            case .deliverOutput: _ = session.takeOutput()
            case .block, .postpone, .needsInput, .close, .abort: return session.takeOutput()
            }
        }
    }

    private func answer(_ request: CacheRequest) -> CacheAnswer {
        var effects = DataPlaneEffects()
        switch plane?.begin(request, at: Founder.now, into: &effects) {
        case nil: return inventAnswer(request)
        case .answered(let answer): return answer
        case .pending:
            guard let answer = effects.completed.last?.answer else {
                preconditionFailure("a node that is alone waits with \(request)")
            }
            return answer
        }
    }
}

/// Answers like a cache that holds an entry under every key whose first byte is odd, and makes every change.
private func inventAnswer(_ request: CacheRequest) -> CacheAnswer {
    switch request {
    case .read(let key, _, _), .boundedRead(let key, _), .orderedRead(let key, _): find(key)
    case .update(let update, _): apply(update)
    case .transaction(let transaction, _):
        .decided(
            transaction.steps.map { step in
                switch step {
                case .read(let key, _): find(key)
                case .update(let update): apply(update)
                }
            })
    }
}

private let version = Version(timestamp: HybridTimestamp(packed: 1), origin: OriginTag(rawValue: 1))

private func find(_ key: [UInt8]) -> CacheAnswer {
    guard key.first.map({ $0 % 2 == 1 }) ?? false else { return .missing }
    return .found(FoundEntry(value: key, version: version, expiry: nil))
}

private func apply(_ update: EntryUpdate) -> CacheAnswer {
    var result = UpdateResult(version: version)
    if update.reportsPrevious, case .found(let entry) = find(update.key) { result.previous = entry }
    if update.rule.operates { result.edit = .collection(CollectionResult()) }
    return .updated(result)
}

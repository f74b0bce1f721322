import GridCollections
import GridDeterminism
import GridIdentity
import GridLink
import GridPlacement
import GridReplication
import GridVersioning
import GridWire

/// Fetches changes from all owners at once, answers such queries, and nudges the asking member when there are new changes.
struct ChangeQueries: ~Copyable {
    typealias Key = GenerationalTable<Query>.Key

    struct Query: Sendable {
        let id: ClusterQueryID
        let question: ChangeQuestion
        let endsAt: Instant
        var round: PeerRound
        var page: ChangePage
    }

    /// A member that is to be nudged once.
    private struct Listener: Sendable {
        /// `nil` for this node.
        let link: LinkID?
        let mask: UInt64
        let after: Version
        let endsAt: Instant
    }

    private static let pause = Duration.milliseconds(10)
    /// A member that has watchers asks every second.
    private static let listeningTime = Duration.milliseconds(1_500)

    private(set) var nextDeadline = Instant.distantFuture

    private let replica: Replica
    private let timeout: Duration
    private var queries = GenerationalTable<Query>()
    private var listeners: [Listener] = []

    init(replica: Replica, configuration: DataPlaneConfiguration) {
        self.replica = replica
        timeout = configuration.readTimeout
    }

    var count: Int { queries.count }

    /// Begins to ask; the answer is a ``CompletedQuery``.
    mutating func begin(
        _ id: ClusterQueryID, _ question: ChangeQuestion, _ barrier: inout VisibilityBarrier,
        over rpc: inout PeerRPC, at now: Moment
    )
        throws(OperationFailure)
    {
        // Read the clock before the owners, so that a later change of owners logs its gap after this timestamp.
        var page = ChangePage(askedAt: replica.clock.stamp(at: now.wall))
        let ownership = replica.ownership
        let hosts = ownership.hosts
        guard !hosts.isEmpty else { throw .notReady }
        let others = hosts.filter { $0 != ownership.localIndex }
        page.owners = ownership.nodes(hosts).reduce(1) {
            StableHash.mix($0 ^ UInt64(OriginTag(of: $1).rawValue))
        }
        if others.count < hosts.count { page.add(answer(question, askedAt: page.askedAt, on: nil, at: now)) }
        let key = queries.insert(
            Query(
                id: id, question: question, endsAt: now.instant + timeout,
                round: PeerRound(asking: others, in: ownership), page: page))
        nextDeadline = min(nextDeadline, now.instant + Self.pause)
        advance(key, isOverdue: false, &barrier, over: &rpc, at: now)
    }

    mutating func reachedDeadline(_ barrier: inout VisibilityBarrier, over rpc: inout PeerRPC, at now: Moment)
    {
        guard nextDeadline <= now.instant else { return }
        for key in queries.keys { advance(key, isOverdue: true, &barrier, over: &rpc, at: now) }
        let log = replica.changeLog
        listeners.removeAll { listener in
            guard log.hasRecord(after: listener.after, for: listener.mask) else {
                return listener.endsAt <= now.instant
            }
            if let link = listener.link {
                rpc.reply(kind: DataKind.nudge, to: 0, on: link, at: now) { _ in }
            } else {
                log.nudge()
            }
            return true
        }
        nextDeadline = queries.isEmpty && listeners.isEmpty ? .distantFuture : now.instant + Self.pause
    }

    /// Reads the page of an owner.
    mutating func receive(
        _ reader: inout WireReader, from node: UInt16, for key: Key, _ barrier: inout VisibilityBarrier,
        over rpc: inout PeerRPC, at now: Moment
    ) throws(WireError) {
        guard let (askedAt, count) = queries.read(key, { ($0.page.askedAt, $0.question.registrations.count) })
        else { return }
        guard reader.remainingByteCount > 0, case let page = try reader.readChangePage(askedAt: askedAt),
            page.loggedSince.count == count
        else { return fail(node, for: key, &barrier, over: &rpc, at: now) }
        _ = queries.update(key) { query in
            query.round.noteAnswer(from: node, over: rpc)
            query.page.add(page)
        }
        advance(key, isOverdue: false, &barrier, over: &rpc, at: now)
    }

    /// Records that an owner cannot answer.
    mutating func fail(
        _ node: UInt16, for key: Key, _ barrier: inout VisibilityBarrier, over rpc: inout PeerRPC,
        at now: Moment
    ) {
        _ = queries.update(key) { $0.round.giveUp(node, over: &rpc) }
        advance(key, isOverdue: false, &barrier, over: &rpc, at: now)
    }

    /// Answers a peer's query; the answer is empty if this node's clock has not reached the query's timestamp.
    mutating func serve(
        _ message: PeerMessage, _ reader: inout WireReader, over rpc: inout PeerRPC, at now: Moment
    ) throws(WireError) {
        let (askedAt, question) = (
            HybridTimestamp(packed: try reader.readUInt64()), try reader.readChangeQuestion()
        )
        let page =
            askedAt <= replica.clock.latest
            ? answer(question, askedAt: askedAt, on: message.link, at: now) : nil
        rpc.reply(kind: DataKind.changesAnswer, to: message.header.request, on: message.link, at: now) {
            if let page { $0.write(page) }
        }
    }

    private mutating func answer(
        _ question: ChangeQuestion, askedAt: HybridTimestamp, on link: LinkID?, at now: Moment
    ) -> ChangePage {
        let page = replica.changeLog.page(for: question, askedAt: askedAt, of: replica.store, at: now.wall)
        guard question.listens else { return page }
        listeners.removeAll { $0.link == link }
        listeners.append(
            Listener(
                link: link, mask: question.mask, after: page.end, endsAt: now.instant + Self.listeningTime))
        nextDeadline = min(nextDeadline, now.instant + Self.pause)
        return page
    }

    private mutating func advance(
        _ key: Key, isOverdue: Bool, _ barrier: inout VisibilityBarrier, over rpc: inout PeerRPC,
        at now: Moment
    ) {
        guard var query = queries[key] else { return }
        let (question, askedAt, addresses) = (
            query.question, query.page.askedAt, query.round.ownership.addresses
        )
        query.round.advance(isOverdue: isOverdue, over: &rpc, at: now) { node, rpc in
            let request = rpc.ask(
                addresses[Int(node)], kind: DataKind.changes, purpose: .changes(key, node: node), at: now
            ) {
                $0.write(askedAt.packed)
                $0.write(question)
            }
            return request.map { [$0] }
        }
        guard query.round.isOver || query.endsAt <= now.instant else { return queries[key] = query }
        query.round.giveUp(over: &rpc)
        queries.remove(key)
        query.page.isPartial = !query.round.missed.isEmpty && !PlantedDefect.silentGap.isPlanted
        var findings = ClusterQueryResults()
        findings.changes = query.page
        let answer = CompletedQuery(clusterQuery: query.id, result: .success(findings))
        // A watcher may read a key after its start, a change or a gap, so such an answer waits at the visibility barrier. Only a
        // shared round without any of those skips it.
        let page = query.page
        guard question.listens, question.registrations.isEmpty, page.records.isEmpty, page.droppedMask == 0,
            !page.isPartial
        else { return barrier.hold([.answer(answer)], over: &rpc, at: now) }
        rpc.effects.completedQueries.append(answer)
    }
}

import GridCollections
import GridDeterminism
import GridIdentity
import GridPlacement
import GridReplication
import GridStore
import GridWire

/// Runs queries about the whole cluster, by asking one member after the other.
struct ClusterQueries: ~Copyable {
    typealias Key = GenerationalTable<PendingClusterQuery>.Key

    /// A cluster query that is under way.
    struct PendingClusterQuery: Sendable {
        let id: ClusterQueryID
        /// The ownership by which members are asked.
        var ownership: Ownership
        var operation: ClusterQueryOperation
        /// Whether it has to pass a ``DeliveryBarrier`` before it takes keys of members that are not their primaries.
        var needsBarrier: Bool
    }

    private let replica: Replica
    private let configuration: DataPlaneConfiguration
    private var clusterQueries = GenerationalTable<PendingClusterQuery>()
    private var barrier: DeliveryBarrier

    init(replica: Replica, configuration: DataPlaneConfiguration) {
        self.replica = replica
        self.configuration = configuration
        barrier = DeliveryBarrier(replica: replica, configuration: configuration)
    }

    var nextDeadline: Instant { barrier.nextDeadline }

    /// Throws unless this node can start another query.
    func checkCapacity(for clusterQuery: ClusterQuery) throws(OperationFailure) {
        switch clusterQuery {
        case .snapshots, .syncStatus: guard replica.acceptsRequests else { throw .shuttingDown }
        default: try replica.checkIsServing()
        }
        guard replica.ownership.localIndex != nil else { throw .notReady }
        let maximum = configuration.maximumOperationCount
        guard clusterQueries.count < maximum else {
            throw .overloaded(pending: clusterQueries.count, maximum: maximum)
        }
    }

    /// Begins a cluster query; its answer is a ``CompletedQuery``.
    mutating func begin(
        _ id: ClusterQueryID, _ clusterQuery: ClusterQuery, over rpc: inout PeerRPC, at now: Moment
    ) {
        if case .delivery(let question) = clusterQuery {
            return barrier.begin(id, question, over: &rpc, at: now)
        }
        let ownership = replica.ownership
        var (clusterQuery, share) = (clusterQuery, SlotSet?.none)
        if case .share(let whole, let slots) = clusterQuery {
            let slots = slots ?? SlotSet(ownership.localSlots.sorted.filter(ownership.isPrimary))
            guard whole != .count, !slots.isEmpty else {
                let findings = MemberReport(replica: replica).count(in: slots)
                return rpc.effects.completedQueries.append(
                    CompletedQuery(clusterQuery: id, result: .success(findings)))
            }
            (clusterQuery, share) = (whole, slots)
        }
        let operation = ClusterQueryOperation(
            clusterQuery, of: share, in: ownership.table, localKeyCount: replica.store.liveEntryCount)
        let key = clusterQueries.insert(
            PendingClusterQuery(
                id: id, ownership: ownership, operation: operation, needsBarrier: barrier.isNeeded))
        resume(key, over: &rpc, at: now)
    }

    /// A member has answered; `answer` is `nil` when it cannot.
    mutating func receive(_ answer: MemberAnswer?, for key: Key, over rpc: inout PeerRPC, at now: Moment) {
        if let answer { return advance(key, over: &rpc, at: now) { $0.receive(answer) } }
        // If the member has left meanwhile, its keys are at the others, so restart under the new ownership.
        let latest = replica.ownership
        let isReplaced = clusterQueries.update(key) { clusterQuery in
            guard clusterQuery.ownership !== latest, latest.localIndex != nil else { return false }
            clusterQuery.ownership = latest
            return true
        }
        advance(key, over: &rpc, at: now) { operation in
            isReplaced == true ? operation.restart(in: latest.table) : operation.fail()
        }
    }

    /// A member has passed a barrier, or cannot.
    mutating func receive(
        _ answer: DeliveryBarrier.Answer?, from node: UInt16, at wait: DeliveryBarrier.Key,
        over rpc: inout PeerRPC, at now: Moment
    ) {
        let clusterQuery = barrier.receive(answer, from: node, for: wait, over: &rpc, at: now)
        resume(clusterQuery, over: &rpc, at: now)
    }

    mutating func reachedDeadline(over rpc: inout PeerRPC, at now: Moment) {
        for clusterQuery in barrier.reachedDeadline(over: &rpc, at: now) {
            resume(clusterQuery, over: &rpc, at: now)
        }
    }

    /// Answers the question of a peer, or lets it wait at a barrier.
    mutating func serve(
        _ message: PeerMessage, _ reader: inout WireReader, over rpc: inout PeerRPC, at now: Moment
    ) throws(WireError) {
        let (request, link) = (message.header.request, message.link)
        guard message.kind == DataKind.clusterQuery else {
            return try barrier.serve(request, &reader, on: link, over: &rpc, at: now)
        }
        let answer = MemberReport(replica: replica).answer(try reader.readMemberQuestion(), at: now.wall)
        rpc.reply(kind: DataKind.clusterQueryAnswer, to: request, on: link, at: now) { $0.write(answer) }
    }

    func checkInvariants() {
        precondition(
            clusterQueries.count <= configuration.maximumOperationCount, "\(clusterQueries.count) surveys")
    }

    // MARK: Steps

    private mutating func resume(_ key: Key?, over rpc: inout PeerRPC, at now: Moment) {
        if let key { advance(key, over: &rpc, at: now) { $0.step } }
    }

    /// Applies an event to a query and takes the next steps; this node answers its own part at once.
    private mutating func advance(
        _ key: Key, over rpc: inout PeerRPC, at now: Moment,
        _ event: (inout ClusterQueryOperation) -> ClusterQueryOperation.Step
    ) {
        let report = MemberReport(replica: replica)
        let advanced = clusterQueries.update(key) {
            clusterQuery -> (ClusterQueryOperation.Step?, Ownership) in
            var step = event(&clusterQuery.operation)
            while case .ask(let member, let question) = step {
                if question.takesKeysOfAnyOwner, exchange(&clusterQuery.needsBarrier, with: false) {
                    return (nil, clusterQuery.ownership)
                }
                guard member == clusterQuery.ownership.localIndex else { break }
                step = clusterQuery.operation.receive(report.answer(question, at: now.wall))
            }
            return (step, clusterQuery.ownership)
        }
        guard let (step, ownership) = advanced else { return }
        switch step {
        case nil:
            resume(barrier.begin(for: key, over: &rpc, at: now), over: &rpc, at: now)
        case .ask(let member, .snapshots) where !ownership.hosts.contains(member):
            receive(.snapshots([]), for: key, over: &rpc, at: now)
        case .ask(let member, .setting(let setting))
        where !rpc.member(member, of: ownership, supports: setting.name.capability):
            finish(key, with: .success(ClusterQueryResults()), into: &rpc.effects)
        case .ask(let member, let question):
            let purpose = PeerRequest.Purpose.clusterQuery(key)
            let request = rpc.ask(
                ownership.addresses[Int(member)], kind: DataKind.clusterQuery, purpose: purpose, at: now
            ) { $0.write(question) }
            guard let request else { return receive(nil, for: key, over: &rpc, at: now) }
            rpc.set(.request(request), at: now.instant + configuration.readTimeout)
        case .finished(let findings):
            finish(key, with: .success(findings), into: &rpc.effects)
        case .failed(let silent):
            let failure = OperationFailure.ownersUnreachable(
                answered: 0, required: 1, unreachable: ownership.nodes(silent))
            finish(key, with: .failure(failure), into: &rpc.effects)
        }
    }

    private mutating func finish(
        _ key: Key, with result: Result<ClusterQueryResults, OperationFailure>,
        into effects: inout DataPlaneEffects
    ) {
        guard let clusterQuery = clusterQueries.remove(key) else { return }
        effects.completedQueries.append(CompletedQuery(clusterQuery: clusterQuery.id, result: result))
    }

}

extension MemberQuestion {
    fileprivate var takesKeysOfAnyOwner: Bool {
        switch self {
        case .list(let question): question.isThorough
        case .draw, .count: true
        case .clientAddress, .syncStatus, .snapshots, .setting, .load, .clientReport: false
        }
    }
}

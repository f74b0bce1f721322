import GridCollections
import GridDeterminism
import GridIdentity
import GridLink
import GridPlacement
import GridReplication
import GridStore
import GridVersioning
import GridWire

/// Waits until owners have writes that have been acknowledged: each member that is asked answers from its own ``ReplicaTally``.
///
/// `WAIT` asks the members that made a client's writes. A listing of keys asks all members if owners evict, because it then takes
/// the keys of all owners, not only of the primaries, and must not return a deleted key. A listing does not wait for a slow
/// owner.
struct DeliveryBarrier: ~Copyable {
    typealias Key = GenerationalTable<Wait>.Key
    typealias Answer = (count: ReplicaCount, sender: NodeID?)

    /// What the barrier is delaying.
    enum Waiter: Sendable {
        /// A cluster query, with the ``RecentWrites/removalCount`` at the start of the wait.
        case clusterQuery(ClusterQueries.Key, removalCount: UInt64)
        case user(ClusterQueryID)
        case peer(LinkID, request: UInt64)
    }

    /// What one member is asked about a client's writes.
    struct Question: Sendable {
        let node: UInt16
        let options: ReplicaTally.Terms
        /// How many replicas are known to hold the writes, whatever the member answers.
        let knownCount: Int
    }

    /// What this node waits for itself.
    enum LocalPart: Sendable {
        /// Without the options of a tally, the node waits until its outboxes have delivered their keys, stored or refused.
        case keys([(outbox: Outbox, mark: UInt64)])
        case replicas(ReplicaTally, wantedCount: Int)
        case finished
    }

    struct Wait: Sendable {
        let waiter: Waiter
        /// The time by which members answer with the count that they have.
        let endsAt: Instant
        /// The time at which this node stops waiting for their answers.
        let givesUpAt: Instant
        var local: LocalPart
        let questions: [Question]
        var round: PeerRound
        /// The combined count of the members that have answered.
        var result: ReplicaCount

        mutating func note(_ answer: ReplicaCount, of node: UInt16?) {
            let knownCount = questions.first { $0.node == node }?.knownCount ?? 0
            result = result.combined(
                with: ReplicaCount(count: max(answer.count, knownCount), isFinal: answer.isFinal))
        }

        var pause: Duration {
            if case .replicas(let tally, _) = local, tally.awaitsSlots {
                .milliseconds(20)
            } else {
                .milliseconds(1)
            }
        }
    }

    private static let longestWait = Duration.seconds(10)

    private let replica: Replica
    private let silenceLimit: Duration
    private var waits = GenerationalTable<Wait>()
    private var timetable = Timetable<Key>()
    /// How many of the removals are known to have arrived.
    private var deliveredCount: UInt64 = 0

    init(replica: Replica, configuration: DataPlaneConfiguration) {
        self.replica = replica
        silenceLimit = configuration.silenceLimit
    }

    var nextDeadline: Instant { timetable.next }

    /// Whether a key that a client of this node has removed may still be at another owner.
    var isNeeded: Bool { replica.recentWrites.removalCount > deliveredCount && !replica.slots.isAlone }

    /// Begins a wait on behalf of a cluster query; returns the query if it may continue at once.
    mutating func begin(for clusterQuery: ClusterQueries.Key, over rpc: inout PeerRPC, at now: Moment)
        -> ClusterQueries.Key?
    {
        let ownership = replica.ownership
        let (removalCount, end) = (replica.recentWrites.removalCount, now.instant + silenceLimit)
        let wait = Wait(
            waiter: .clusterQuery(clusterQuery, removalCount: removalCount), endsAt: end, givesUpAt: end,
            local: localPart(nil), questions: [], round: PeerRound(asking: ownership.others, in: ownership),
            result: .everything)
        return begin(wait, over: &rpc, at: now)
    }

    /// Begins a wait on behalf of a client, whose answer is a ``CompletedQuery``.
    mutating func begin(
        _ id: ClusterQueryID, _ question: ReplicaQuestion, over rpc: inout PeerRPC, at now: Moment
    ) {
        let ownership = replica.ownership
        var questions: [Question] = []
        var result = ReplicaCount(count: 0, isFinal: true)
        if let planned = plan(question, in: ownership) {
            let allCount = max(0, ownership.table.ownerCount - 1)
            questions = planned.filter { $0.knownCount < question.wantedCount }
            let knownCount = planned.map(\.knownCount).filter { $0 >= question.wantedCount }.reduce(
                allCount, min)
            result = ReplicaCount(count: knownCount, isFinal: knownCount == allCount)
        }
        let own = questions.first { $0.node == ownership.localIndex }
        let others = questions.map(\.node).filter { $0 != ownership.localIndex }
        let end = now.instant + min(question.timeout ?? Self.longestWait, Self.longestWait)
        // Members that wait until `end` need some more time to report their counts.
        let wait = Wait(
            waiter: .user(id), endsAt: end, givesUpAt: end + silenceLimit,
            local: own.map { localPart($0.options) } ?? .finished, questions: questions,
            round: PeerRound(asking: others, in: ownership), result: result)
        _ = begin(wait, over: &rpc, at: now)
    }

    /// Begins a wait on behalf of a peer, for at most as long as the peer waits.
    mutating func serve(
        _ request: UInt64, _ reader: inout WireReader, on link: LinkID, over rpc: inout PeerRPC,
        at now: Moment
    ) throws(WireError) {
        let time =
            reader.remainingByteCount > 0 ? .milliseconds(try reader.readUInt32()) : silenceLimit * 3 / 4
        let (options, end) = (try reader.readTallyTerms(), now.instant + min(time, Self.longestWait))
        let wait = Wait(
            waiter: .peer(link, request: request), endsAt: end, givesUpAt: end, local: localPart(options),
            questions: [], round: PeerRound(asking: [], in: replica.ownership), result: .everything)
        _ = begin(wait, over: &rpc, at: now)
    }

    /// Records a member's answer, or `nil` if it cannot answer; returns the cluster query if that may continue.
    mutating func receive(
        _ answer: Answer?, from node: UInt16, for key: Key, over rpc: inout PeerRPC, at now: Moment
    ) -> ClusterQueries.Key? {
        _ = waits.update(key) {
            $0.round.noteAnswer(from: node, over: rpc)
            // A process that has taken the address of a crashed member has empty outboxes, which prove nothing.
            let isAsked = answer?.sender == $0.round.ownership.table.members[Int(node)].id
            $0.note(isAsked ? answer?.count ?? .unknown : .unknown, of: node)
        }
        return advance(key, over: &rpc, at: now)
    }

    /// Returns the cluster queries that may continue.
    mutating func reachedDeadline(over rpc: inout PeerRPC, at now: Moment) -> [ClusterQueries.Key] {
        var clusterQueries: [ClusterQueries.Key] = []
        while let key = timetable.takeDue(at: now.instant) {
            if let clusterQuery = advance(key, over: &rpc, at: now) { clusterQueries.append(clusterQuery) }
            lookAgain(at: key, after: now.instant)
        }
        return clusterQueries
    }

    /// Whom to ask about the writes of a client; `nil` if some may have been lost with a member that failed.
    private func plan(_ question: ReplicaQuestion, in ownership: Ownership) -> [Question]? {
        var questions = [Question?](repeating: nil, count: ownership.addresses.count)
        let origins = ownership.table.members.map { OriginTag(of: $0.id) }
        for source in question.sources {
            let member = origins.firstIndex(of: source.origin)
            guard member != nil || outlivesMember(source) else { return nil }
            let knownCount = max(source.confirmedCount, holdsCopies(of: source, in: ownership) ? 1 : 0)
            for node in member.map({ [$0] }) ?? ownership.hosts.map(Int.init) {
                let other = questions[node]
                let options = ReplicaTally.Terms(
                    wantedCount: question.wantedCount,
                    since: min(other?.options.since ?? source.since, source.since),
                    includesDirectWrites: question.includesDirectWrites,
                    placement: member == nil ? ownership.ordering.fingerprint : other?.options.placement)
                questions[node] = Question(
                    node: UInt16(node), options: options,
                    knownCount: min(other?.knownCount ?? .max, knownCount))
            }
        }
        return questions.compactMap { $0 }
    }

    private func outlivesMember(_ source: ReplicaQuestion.Source) -> Bool {
        switch source.survival {
        case .unconfirmed: replica.completeness.hasLeft(source.origin)
        case .replicated: true
        case .doubtful: false
        }
    }

    /// Whether this node is a replica of all those writes: as an owner, it stores a write that it forwards before it answers the client.
    private func holdsCopies(of source: ReplicaQuestion.Source, in ownership: Ownership) -> Bool {
        source.origin != replica.origin && ownership.localSlots.count == KeySlot.count
            && ownership.placedAt.wall + ReplicaTally.publicationTime < source.since.wall
            && !replica.store.hasEvicted && replica.statistics.refusedEntryCount == 0
    }

    private func localPart(_ options: ReplicaTally.Terms?) -> LocalPart {
        guard let options else {
            return .keys(replica.ownership.outboxes.compactMap { $0 }.map { ($0, $0.mark) })
        }
        return .replicas(ReplicaTally(options, at: replica), wantedCount: options.wantedCount)
    }

    private mutating func begin(_ wait: Wait, over rpc: inout PeerRPC, at now: Moment) -> ClusterQueries.Key?
    {
        for outbox in replica.ownership.outboxes { rpc.effects.prompt(outbox) }
        let key = waits.insert(wait)
        defer { lookAgain(at: key, after: now.instant) }
        return advance(key, over: &rpc, at: now)
    }

    private mutating func lookAgain(at key: Key, after now: Instant) {
        if let pause = waits.read(key, { $0.pause }) { timetable.add(key, at: now + pause) }
    }

    private mutating func advance(_ key: Key, over rpc: inout PeerRPC, at now: Moment) -> ClusterQueries.Key?
    {
        guard var wait = waits[key] else { return nil }
        let (addresses, questions) = (wait.round.ownership.addresses, wait.questions)
        let time = wait.endsAt.elapsed(since: now.instant)
        wait.round.advance(isOverdue: false, over: &rpc, at: now) { node, rpc in
            rpc.ask(addresses[Int(node)], kind: DataKind.barrier, purpose: .barrier(key, node: node), at: now)
            {
                $0.write(UInt32(time.wholeNanoseconds / 1_000_000))
                $0.write(tallyTerms: questions.first { $0.node == node }?.options)
            }.map { [$0] }
        }
        if let count = advance(&wait.local, isOver: wait.endsAt <= now.instant) {
            wait.local = .finished
            wait.note(count, of: wait.round.ownership.localIndex)
        }
        guard case .finished = wait.local, wait.round.isOver || wait.givesUpAt <= now.instant else {
            waits[key] = wait
            return nil
        }
        wait.round.giveUp(over: &rpc)
        waits.remove(key)
        for node in wait.round.missed { wait.note(.unknown, of: node) }
        let result = wait.result
        switch wait.waiter {
        case .user(let id):
            var findings = ClusterQueryResults()
            findings.replicas = result
            rpc.effects.completedQueries.append(CompletedQuery(clusterQuery: id, result: .success(findings)))
            return nil
        case .peer(let link, let request):
            rpc.reply(kind: DataKind.barrierAnswer, to: request, on: link, at: now) {
                $0.write(barrierAnswer: result)
            }
            return nil
        case .clusterQuery(let clusterQuery, let removalCount):
            deliveredCount = max(deliveredCount, removalCount)
            return clusterQuery
        }
    }

    /// Returns this node's count, once it is enough, cannot grow, or the time `isOver`.
    private func advance(_ part: inout LocalPart, isOver: Bool) -> ReplicaCount? {
        switch part {
        case .keys(let marks):
            let rest = marks.filter { !$0.outbox.hasDeliveredKeys(before: $0.mark) }
            part = .keys(rest)
            return rest.isEmpty ? .everything : isOver ? .unknown : nil
        case .replicas(var tally, let wantedCount):
            let result = tally.count(at: replica)
            part = .replicas(tally, wantedCount: wantedCount)
            return result.count >= wantedCount || result.isFinal || isOver ? result : nil
        case .finished:
            return nil
        }
    }
}

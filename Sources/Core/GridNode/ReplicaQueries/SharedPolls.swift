import GridCollections
import GridDeterminism
import GridIdentity
import GridLink
import GridPlacement
import GridReplication
import GridStore
import GridVersioning
import GridWire

/// Asks the other owners, with one message to each, whether they hold any of the keys that a batch finds absent on a full primary.
///
/// Usually none does, as with a new lock or counter. Nothing has to be merged or vetoed then, and the requests are executed at
/// once. Any other request gets a ``ReplicaQuery`` of its own.
struct SharedPolls: ~Copyable {
    typealias Key = GenerationalTable<Poll>.Key

    /// Who waits for the requests of a poll.
    enum Origin: Sendable {
        case users(since: Instant)
        case peer(RequestBatchServer.Unfinished)
    }

    struct Poll: Sendable {
        let batch: RequestBatch
        let origin: Origin
        let ownership: Ownership
        let stamp: HybridTimestamp
        let endsAt: Instant
        /// The questions that have no answer yet.
        var questions: [(question: HolderQuestion, request: PeerRequest.Key)] = []
        /// A bit for each position in the batch whose key another owner holds, or may hold.
        var doubtful: UInt128 = 0
    }

    private let replica: Replica
    private let configuration: DataPlaneConfiguration
    private var polls = GenerationalTable<Poll>()
    private var timetable = Timetable<Key>()
    /// The requests of this node's users that wait for ``dispatch(_:_:_:over:at:)``.
    private var open: [(batch: RequestBatch, since: Instant)] = []
    /// How many requests are under way.
    private(set) var count = 0

    init(replica: Replica, configuration: DataPlaneConfiguration) {
        self.replica = replica
        self.configuration = configuration
    }

    var nextDeadline: Instant {
        open.isEmpty ? timetable.next : min(timetable.next, open[0].since + configuration.probeDelay)
    }

    /// Whether this node is the primary of a request's key, and could execute the request if no other owner held that key.
    static func mayDecide(_ request: KeyRequest, key: Span<UInt8>, at replica: Replica) -> Bool {
        let slot = request.fingerprint.slot
        switch request.action {
        case .read: return false
        case .update(let rule, let concern):
            guard concern == .one, !rule.isBlind, !rule.isRead else { return false }
        case .script(_, let concern): guard concern == .one else { return false }
        }
        return replica.primaryState.confirmed.contains(slot) && !replica.slots.isAlone
            && Replica.isValid(keyByteCount: key.count)
            && replica.losses.mayHide(key, heldAs: nil, in: slot, of: replica.store)
            && replica.store.metadata(forKey: key, in: slot) == nil
    }

    /// Tells a primary which of some keys this node holds.
    func serve(_ message: PeerMessage, _ reader: inout WireReader, over rpc: inout PeerRPC, at now: Moment)
        throws(WireError)
    {
        var holdings: [UInt8] = []
        for _ in 0..<(try reader.readCount(of: "polled keys", maximum: HolderQuestion.maximumCount)) {
            let key = try reader.readCountedBytes("key", maximum: StoreConfiguration.maximumKeyByteCount)
            holdings.append(replica.store.metadata(forKey: key, in: KeySlot(of: key)) == nil ? 0 : 1)
        }
        rpc.reply(kind: DataKind.sharedPollAnswer, to: message.header.request, on: message.link, at: now) {
            $0.writeBytes(holdings.span)
        }
    }

    // MARK: Asking

    /// Takes a user's request if nothing but a possibly evicted key stops it; returns whether it did.
    @inline(never)
    mutating func take(
        _ request: KeyRequest, key: Span<UInt8>, operand: Span<UInt8>, named id: OperationID, at now: Moment,
        into effects: inout DataPlaneEffects
    ) -> Bool {
        guard configuration.batchesRequests, key.count + operand.count <= RequestBatch.maximumByteCount,
            Self.mayDecide(request, key: key, at: replica)
        else { return false }
        if open.isEmpty { effects.hasOpenRequestBatches = true }
        if open.last?.batch.isFull ?? true { open.append((RequestBatch(), now.instant)) }
        open[open.count - 1].batch.append(request, key: key, operand: operand, named: id, wantsCopy: false)
        count += 1
        return true
    }

    /// Begins the polls for the users' requests that ``take(_:key:operand:named:at:into:)`` has collected.
    @inline(__always)
    mutating func dispatch(
        _ server: inout RequestBatchServer, _ reads: inout ReadCoordinator,
        _ forwarding: inout ForwardingCoordinator,
        over rpc: inout PeerRPC, at now: Moment
    ) {
        guard !open.isEmpty else { return }
        for (batch, start) in exchange(&open, with: []) {
            begin(batch, for: .users(since: start), &server, &reads, &forwarding, over: &rpc, at: now)
        }
    }

    /// Begins the poll for the batch of a peer that `server` has just left unfinished.
    mutating func begin(
        _ server: inout RequestBatchServer, _ reads: inout ReadCoordinator,
        _ forwarding: inout ForwardingCoordinator,
        over rpc: inout PeerRPC, at now: Moment
    ) {
        guard let (unfinished, batch) = server.takeUnfinished() else { return }
        count += batch.items.count
        begin(batch, for: .peer(unfinished), &server, &reads, &forwarding, over: &rpc, at: now)
    }

    private mutating func begin(
        _ batch: RequestBatch, for origin: Origin, _ server: inout RequestBatchServer,
        _ reads: inout ReadCoordinator, _ forwarding: inout ForwardingCoordinator, over rpc: inout PeerRPC,
        at now: Moment
    ) {
        let ownership = replica.ownership
        let key = polls.insert(
            Poll(
                batch: batch, origin: origin, ownership: ownership, stamp: replica.clock.stamp(at: now.wall),
                endsAt: now.instant + configuration.failoverTimeout / 2))
        let asked = questions(about: batch, in: ownership).map {
            ($0, ask($0, about: batch, key, ownership, over: &rpc, at: now))
        }
        let isAsking = polls.update(key) { poll in
            for (question, request) in asked {
                if let request {
                    poll.questions.append((question, request))
                } else {
                    poll.doubt(question.indices)
                }
            }
            if ownership.ordering !== ownership.table { poll.doubtful = .max }
            return !poll.questions.isEmpty
        }
        guard isAsking == true else {
            return conclude(key, &server, &reads, &forwarding, over: &rpc, at: now)
        }
        timetable.add(key, at: now.instant + configuration.probeDelay)
    }

    private func questions(about batch: borrowing RequestBatch, in ownership: Ownership) -> [HolderQuestion] {
        var questions: [HolderQuestion] = []
        for index in batch.items.indices {
            for node in ownership.table.owners(of: batch.items[index].request.fingerprint.slot)
            where node != ownership.localIndex {
                HolderQuestion.add(index, for: node, to: &questions)
            }
        }
        return questions
    }

    /// Returns `nil` for an owner that is not connected, or is so slow or distant that it would delay the whole batch.
    private func ask(
        _ question: HolderQuestion, about batch: RequestBatch, _ key: Key, _ ownership: Ownership,
        over rpc: inout PeerRPC, at now: Moment
    ) -> PeerRequest.Key? {
        let (address, keys) = (ownership.addresses[Int(question.node)], batch.keys)
        guard rpc.links.isConnected(to: address),
            !rpc.isStalled(address, at: now),
            rpc.proximity.roundTrip(to: address) * 5 < configuration.probeDelay
        else { return nil }
        return rpc.ask(
            address, kind: DataKind.sharedPoll, purpose: .sharedPoll(key, node: question.node), at: now
        ) {
            question.write(into: &$0) { $1.writeCountedBytes(keys.span.extracting(batch.items[$0].key)) }
        }
    }

    // MARK: Concluding

    /// Takes an owner's answer.
    mutating func receive(
        _ holdings: Span<UInt8>, from node: UInt16, for key: Key, _ server: inout RequestBatchServer,
        _ reads: inout ReadCoordinator, _ forwarding: inout ForwardingCoordinator, over rpc: inout PeerRPC,
        at now: Moment
    ) {
        let isOver = polls.update(key) { poll in
            guard let position = poll.questions.firstIndex(where: { $0.question.node == node }) else {
                return false
            }
            poll.doubt(poll.questions.remove(at: position).question.held(accordingTo: holdings))
            return poll.questions.isEmpty
        }
        if isOver == true { conclude(key, &server, &reads, &forwarding, over: &rpc, at: now) }
    }

    mutating func reachedDeadline(
        _ server: inout RequestBatchServer, _ reads: inout ReadCoordinator,
        _ forwarding: inout ForwardingCoordinator,
        over rpc: inout PeerRPC, at now: Moment
    ) {
        while let key = timetable.takeDue(at: now.instant) {
            guard let poll = polls[key] else { continue }
            // Probe now, so that the replica query that may follow finds out in time that the owner is silent.
            for (question, _) in poll.questions {
                rpc.probe(poll.ownership.addresses[Int(question.node)], at: now)
            }
            guard poll.endsAt <= now.instant else {
                timetable.add(key, at: poll.endsAt)
                continue
            }
            conclude(key, &server, &reads, &forwarding, over: &rpc, at: now)
        }
        dispatch(&server, &reads, &forwarding, over: &rpc, at: now)
    }

    private mutating func conclude(
        _ key: Key, _ server: inout RequestBatchServer, _ reads: inout ReadCoordinator,
        _ forwarding: inout ForwardingCoordinator, over rpc: inout PeerRPC, at now: Moment
    ) {
        guard var poll = polls.remove(key) else { return }
        timetable.skip { [polls] in !polls.contains($0) }
        for (question, request) in poll.questions {
            rpc.take(request)
            poll.doubt(question.indices)
        }
        let (batch, store) = (poll.batch, replica.store)
        count -= batch.items.count
        let recovery = ExecutionGuard.Recovery(
            ReplicaQuery.Findings(ownership: poll.ownership), nil, at: now.wall,
            writeTimeout: configuration.writeTimeout)
        // An entry that was written and evicted during the poll is newer than what the owners have told.
        func recoveryIfAbsent(_ index: Int) -> ExecutionGuard.Recovery? {
            let slot = batch.items[index].request.fingerprint.slot
            return poll.doubtful & 1 << index == 0 && store.evictedStamp(in: slot) <= poll.stamp.packed
                ? recovery : nil
        }
        switch poll.origin {
        case .peer(let unfinished):
            server.finish(unfinished, polled: batch, over: &rpc, at: now, recovery: recoveryIfAbsent)
        case .users(let start):
            for index in batch.items.indices {
                finish(
                    index, of: batch, since: start, recoveryIfAbsent(index), &reads, &forwarding, over: &rpc,
                    at: now)
            }
            replica.collections.takeWoken(into: &rpc.effects.wokenOutboxes)
            replica.sendInvalidations(waking: &rpc.effects.wokenOutboxes)
        }
    }

    /// Answers the request of a user, or begins it on its own.
    private func finish(
        _ index: Int, of batch: RequestBatch, since start: Instant, _ recovery: ExecutionGuard.Recovery?,
        _ reads: inout ReadCoordinator, _ forwarding: inout ForwardingCoordinator, over rpc: inout PeerRPC,
        at now: Moment
    ) {
        let (item, keys, fields) = (batch.items[index], batch.keys, batch.fields)
        do throws(OperationFailure) {
            if let recovery,
                let answer = try Executor(replica).answer(
                    item.request, key: keys.span.extracting(item.key),
                    operand: fields.span.extracting(item.operand),
                    ExecutionGuard(now: now.instant, recovery: recovery), at: now.wall,
                    waking: &rpc.effects.wokenOutboxes)
            {
                return rpc.complete(item.id, with: answer)
            }
            try batch.single(at: index, since: start).begin(
                at: replica, configuration, &reads, &forwarding, over: &rpc, at: now)
        } catch {
            rpc.complete(item.id, with: .failed(error))
        }
    }
}

extension SharedPolls.Poll {
    /// Treats the keys at these positions as possibly held.
    fileprivate mutating func doubt(_ indices: [Int]) {
        for index in indices { doubtful |= 1 << index }
    }
}

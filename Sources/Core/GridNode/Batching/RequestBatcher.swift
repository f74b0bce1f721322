import GridCollections
import GridDeterminism
import GridIdentity
import GridLink
import GridPlacement
import GridReplication
import GridStore
import GridVersioning
import GridWire

/// Gathers the requests that a loop has for each owner, sends them as one ``RequestBatch``, and completes them from its replies.
///
/// Normally the batcher keeps only the batch, and reuses its buffers. A declined request starts again as a ``SingleRequest``. If
/// the member stalls or the connection is lost, reads that any owner may answer are hedged, and the ``ForwardingCoordinator`` adopts
/// the other requests as if each had been sent on its own. A member that is merely busy keeps getting batches, since single
/// requests would cost both sides several times as much. Requests of one client for one key travel as a ``RequestChain``.
struct RequestBatcher: ~Copyable {
    typealias Key = GenerationalTable<Pending>.Key

    /// A batch that is being filled, or waits for its replies.
    struct Pending: Sendable {
        var batch: RequestBatch
        let ownership: Ownership
        let node: UInt16
        let beganAt: Instant
        /// Which component looks after each request once the batch is overdue; empty before.
        var fates: [Fate] = []
        var request = PeerRequest.Key(rawValue: 0)
        var attempt = RequestForwarder.Dispatch(
            stamp: .zero, deadline: .zero, deadlineAt: .zero, wall: WallTime(milliseconds: 0))

        var address: NodeAddress { ownership.addresses[Int(node)] }
    }

    enum Fate: Hashable, Sendable {
        case batched
        /// The ``ReadCoordinator`` continues it as a single read.
        case hedged
        /// The ``ForwardingCoordinator`` has adopted it, and expects its answer under this key.
        case adopted(PeerRequest.Key)
        /// It is a follower, and has left with the first request of its chain.
        case accompanying
    }

    private enum Task: Sendable {
        case hedge, probe, handoff, expire
    }

    /// How many emptied batches are kept, and how many bytes each may have held.
    private static let maximumSpareCount = 32
    private static let maximumSpareByteCount = 32 << 10

    private let replica: Replica
    private let configuration: DataPlaneConfiguration
    private var open: [Pending] = []
    /// For each member index, the position that its latest batch had in ``open``.
    private var positions: [Int] = []
    /// The position in ``open`` of the batch that ends with a chain which takes followers, and whether its first request writes.
    private var chain: (position: Int, beginsWithWrite: Bool)?
    private var sent = GenerationalTable<Pending>()
    private var spares: [RequestBatch] = []
    private var timetable = Timetable<(key: Key, task: Task)>()
    /// How many requests are under way, without those that other components have taken over.
    private(set) var count = 0

    init(replica: Replica, configuration: DataPlaneConfiguration) {
        self.replica = replica
        self.configuration = configuration
    }

    var nextDeadline: Instant {
        open.isEmpty ? timetable.next : min(timetable.next, open[0].beganAt + configuration.hedgeDelay)
    }

    func checkInvariants() {
        let waiting = (open + sent.keys.compactMap { sent[$0] }).map {
            $0.fates.isEmpty ? $0.batch.items.count : $0.fates.count { $0 == .batched }
        }
        precondition(waiting.reduce(0, +) == count, "\(count) of \(waiting) batched requests are counted")
        precondition(spares.allSatisfy(\.items.isEmpty), "a spare batch has requests")
    }

    // MARK: Gathering

    /// Takes a request for the primary of its slot, or for a `near` owner; returns `false` when it has to go on its own.
    mutating func take(
        _ request: KeyRequest, key: Span<UInt8>, operand: Span<UInt8>, named id: OperationID,
        ticket: NearCache.Ticket, _ near: NearRoute?, under ownership: Ownership, at now: Moment,
        into effects: inout DataPlaneEffects
    ) -> Bool {
        let slot = request.fingerprint.slot
        guard ownership.ordering === ownership.table, ownership.localIndex != nil,
            let node = near?.owner ?? ownership.table.primary(of: slot), node != ownership.localIndex,
            isEligible(request, key: key, operandByteCount: operand.count, isNear: near != nil, at: now.wall)
        else { return false }
        var index = Int(node) < positions.count ? positions[Int(node)] : .max
        var followerCount = 0
        if case .first(let wanted) = request.chainPlace, near == nil { followerCount = Int(wanted) }
        if index >= open.count || open[index].node != node || open[index].ownership !== ownership
            || open[index].batch.isFull
            || followerCount > 0 && open[index].batch.items.count + followerCount >= RequestBatch.maximumCount
        {
            if open.isEmpty { effects.hasOpenRequestBatches = true }
            index = open.count
            while positions.count <= node { positions.append(.max) }
            positions[Int(node)] = index
            open.append(
                Pending(
                    batch: spares.popLast() ?? RequestBatch(), ownership: ownership, node: node,
                    beganAt: now.instant))
        }
        if let floor = near?.floor { open[index].batch.append(nearFloor: floor) }
        if followerCount > 0 { chain = (index, request.isWrite) }
        append(request, key: key, operand: operand, named: id, ticket: ticket, to: index)
        return true
    }

    /// Takes a follower of the request that was taken last; returns `false` when that or one in between is not in an open batch.
    mutating func extendChain(
        _ request: KeyRequest, key: Span<UInt8>, operand: Span<UInt8>, named id: OperationID, at now: Moment
    ) -> Bool {
        var request = request
        if case .read(.owners(.one), let part) = request.action { request.action = .read(.primary, part) }
        // A first request that only reads is simply repeated, and must not then see the write of a follower.
        guard let taken = chain.take(), taken.beginsWithWrite || !request.isWrite,
            open[taken.position].batch.takesFollower(forKey: key),
            isEligible(request, key: key, operandByteCount: operand.count, isNear: false, at: now.wall)
        else { return false }
        chain = taken
        append(request, key: key, operand: operand, named: id, ticket: 0, to: taken.position)
        return true
    }

    /// Takes no more followers for the latest chain.
    @inline(__always)
    mutating func endChain() { chain = nil }

    @inline(__always)
    private mutating func append(
        _ request: KeyRequest, key: Span<UInt8>, operand: Span<UInt8>, named id: OperationID,
        ticket: NearCache.Ticket, to index: Int
    ) {
        var wantsCopy = replica.owns(request.fingerprint.slot)
        if _slowPath(replica.recentWrites.isByKey), case .update(let rule, _) = request.action {
            wantsCopy = wantsCopy || rule.hidesVersion
        }
        open[index].batch.append(
            request, key: key, operand: operand, named: id, wantsCopy: wantsCopy, ticket: ticket)
        count += 1
    }

    /// Whether a request can travel in a batch, which carries no ``ForwardedRequestOptions``.
    ///
    /// It cannot if a client here waits for a change of the key, or if it could overtake a write of concern `local`.
    ///
    /// The method is mutating because a nonmutating one would copy the whole batcher.
    private mutating func isEligible(
        _ request: KeyRequest, key: Span<UInt8>, operandByteCount: Int, isNear: Bool, at wall: WallTime
    )
        -> Bool
    {
        guard configuration.batchesRequests, !request.size.isKnown, Replica.isValid(keyByteCount: key.count),
            key.count + operandByteCount <= RequestBatch.maximumByteCount
        else { return false }
        switch request.action {
        case .read(.owners(let level), _):
            guard case .one = level else { return false }
            return !replica.owns(request.fingerprint.slot)
        case .read(.primary, _), .read(.ordered, _):
            break
        case .script(_, let concern):
            guard !concern.demandsOwners else { return false }
        case .update(let rule, let concern):
            // Under the concern `local`, only a change that does not depend on the entry bypasses the primary.
            guard concern == .one || rule.isRead || concern == .local && !rule.isUnconditional,
                !rule.leases || !replica.waits.isAwaited(key),
                !rule.operates || !replica.waits.isAwaited(key),
                operandByteCount <= replica.store.maximumValueByteCount(forKey: key)
            else { return false }
        }
        return isNear || !replica.recentWrites.hasUnordered(in: request.fingerprint.slot, at: wall)
            || !mayOvertake(request, key: key, at: wall)
    }

    /// Whether a `local` write or a stand-in's write of the key may still be on its way to the primary, from
    /// any owner or from here.
    @inline(never)
    private mutating func mayOvertake(_ request: KeyRequest, key: Span<UInt8>, at wall: WallTime) -> Bool {
        let (ownership, writes, fingerprint) = (replica.ownership, replica.recentWrites, request.fingerprint)
        guard let primary = ownership.table.primary(of: fingerprint.slot) else { return true }
        let isAtAnotherOwner =
            ownership.proximity.spansZones
            ? writes.requirement(ofKey: key, fingerprint, at: replica, wall) != .nothing
            : !request.isUpdate && writes.exactVersion(ofKey: key, fingerprint, at: replica, wall) != nil
        return isAtAnotherOwner || ownership.outboxes[Int(primary)]?.isSending([UInt8](copying: key)) == true
    }

    /// Sends the batches that are open.
    mutating func dispatch(
        _ reads: inout ReadCoordinator, _ forwarding: inout ForwardingCoordinator, over rpc: inout PeerRPC,
        at now: Moment
    ) {
        endChain()
        open.reverse()
        while var pending = open.popLast() {
            let key = sent.insert(Pending(batch: RequestBatch(), ownership: .none, node: 0, beganAt: .zero))
            if send(&pending, as: key, hedgedBy: reads, over: &rpc, at: now) {
                sent[key] = consume pending
                continue
            }
            sent.remove(key)
            for index in pending.batch.items.indices {
                begin(index, of: pending, &reads, &forwarding, over: &rpc, at: now)
            }
        }
    }

    /// Returns `false` when the member is not connected, lacks a capability, or has stalled.
    private mutating func send(
        _ pending: inout Pending, as key: Key, hedgedBy reads: borrowing ReadCoordinator,
        over rpc: inout PeerRPC, at now: Moment
    ) -> Bool {
        let (address, age) = (pending.address, now.instant.elapsed(since: pending.beganAt))
        guard age < configuration.probeDelay, pending.ownership === replica.ownership,
            rpc.links.capabilities(at: address)?.contains(pending.batch.capabilities) == true,
            !rpc.isStalled(address, at: now)
        else { return false }
        // As for a single request, a sole owner gets the whole timeout, because no other member could stand in.
        let allowance =
            pending.ownership.table.ownerCount > 1
            ? configuration.failoverTimeout : configuration.writeTimeout - age
        let stamp = replica.clock.stamp(at: now.wall)
        let deadline = HybridTimestamp(wall: stamp.wall + allowance - .milliseconds(1), counter: 0)
        let request = rpc.ask(address, kind: DataKind.requestBatch, purpose: .requestBatch(key), at: now) {
            $0.write(deadline.packed)
            $0.write(pending.batch)
        }
        guard let request else { return false }
        pending.request = request
        pending.attempt = RequestForwarder.Dispatch(
            stamp: stamp, deadline: deadline, deadlineAt: now.instant + allowance, wall: now.wall)
        if let zone = rpc.zone(at: address) {
            let writeCount = pending.batch.items.count(where: \.request.isUpdate)
            zone.count(readCount: pending.batch.items.count - writeCount, writeCount: writeCount)
        }
        timetable.add((key, .probe), at: now.instant + configuration.probeDelay)
        guard pending.batch.hasOwnerReads else { return true }
        let delay = reads.hedgeDelay(
            of: pending.node, count: pending.batch.items.count, in: pending.ownership)
        timetable.add(
            (key, .hedge), at: min(now.instant + delay, pending.beganAt + configuration.readTimeout))
        return true
    }

    // MARK: Replies

    /// Reads the replies to a batch; requests whose replies cannot be read are failed.
    mutating func receive(
        _ reader: inout WireReader, _ header: DataHeader, sentAt: Instant, for key: Key,
        _ reads: inout ReadCoordinator, _ forwarding: inout ForwardingCoordinator, over rpc: inout PeerRPC,
        at now: Moment
    ) throws(WireError) {
        guard var pending = sent.remove(key) else { return }
        timetable.skip { !sent.contains($0.key) }
        reads.noteAnswer(of: pending.node, in: pending.ownership, after: now.instant.elapsed(since: sentAt))
        var index = 0
        do throws(WireError) {
            try complete(
                &pending, from: &index, &reader, clock: header.clock, &reads, &forwarding, over: &rpc, at: now
            )
        } catch {
            fail(&pending, from: index, wasSent: true, &reads, &forwarding, over: &rpc, at: now)
            throw error
        }
        guard spares.count < Self.maximumSpareCount, pending.batch.byteCount <= Self.maximumSpareByteCount
        else {
            return
        }
        pending.batch.removeAll()
        spares.append(pending.batch)
    }

    private mutating func complete(
        _ pending: inout Pending, from index: inout Int, _ reader: inout WireReader,
        clock: HybridTimestamp,
        _ reads: inout ReadCoordinator, _ forwarding: inout ForwardingCoordinator, over rpc: inout PeerRPC,
        at now: Moment
    ) throws(WireError) {
        var replies = RequestBatchReplies(replica: replica, askedAt: pending.attempt.askedAt)
        let (items, keys, fields) = (
            pending.batch.items, pending.batch.keys, pending.batch.fields
        )
        // The writes of the current chain whose new entry this node lacks.
        var unmerged: [(index: Int, answer: CacheAnswer)] = []
        defer {
            if !unmerged.isEmpty {
                fetchCopy(for: &unmerged, of: pending, clock, &forwarding, over: &rpc, at: now)
            }
        }
        while index < items.count {
            if index.isMultiple(of: PrefetchGroup.count) {
                replies.prefetch(for: items.span.extracting(droppingFirst: index))
            }
            let isFollowed = index + 1 < items.count && items[index + 1].request.isFollower
            if isFollowed, !pending.fates.isEmpty, case .adopted(let request) = pending.fates[index] {
                let chain = RequestChain(at: index, in: pending.batch)
                guard forwarding.withdraw(request, over: &rpc) else {
                    let answers = try replies.readLate(
                        &reader, to: chain.range, of: pending.batch, at: now.wall)
                    forwarding.receive(
                        chain.lateAnswer(from: answers), clock: clock, to: request, over: &rpc, at: now)
                    index = chain.range.upperBound
                    continue
                }
                for member in chain.range { pending.fates[member] = .batched }
                count += chain.range.count
            }
            let (item, fate) = (items[index], pending.fates.isEmpty ? .batched : pending.fates[index])
            let (key, operand) = (keys.span.extracting(item.key), fields.span.extracting(item.operand))
            let outcome = try replies.read(
                &reader, to: item, key: key, operand: operand, isWanted: fate == .batched, at: now.wall)
            var hasChainCopy = false
            if item.request.isFollower, !isFollowed {
                hasChainCopy = try replies.readChainCopy(
                    &reader, after: item, key: key, operand: operand, at: now.wall)
            }
            switch (consume outcome, fate) {
            case (.told(let answer), .batched):
                count -= 1
                rpc.complete(item.id, with: answer)
            case (.declined, .batched):
                begin(index, of: pending, &reads, &forwarding, over: &rpc, at: now)
            case (.postponed(let byteCount), .batched):
                count -= 1
                rpc.postpone(item.id, as: RequestSize(byteCount: byteCount))
            case (.unfinished(let answer, _), .batched):
                guard case .decided(let decided, _) = answer else {
                    preconditionFailure("a read that its user waits for is unfinished")
                }
                unmerged.append((index, decided))
            case (.unfinished(let answer, let isMerged), .adopted(let request)):
                forwarding.receive(answer, isMerged: isMerged, clock: clock, to: request, over: &rpc, at: now)
            case (.postponed(let byteCount), .adopted(let request))
            where forwarding.withdraw(request, over: &rpc):
                rpc.postpone(item.id, as: RequestSize(byteCount: byteCount))
            case (.declined, .adopted(let request)), (.told, .adopted(let request)),
                (.postponed, .adopted(let request)):
                forwarding.receive(.again, clock: clock, to: request, over: &rpc, at: now)
            case (_, .hedged), (_, .accompanying):
                break
            }
            if hasChainCopy {
                count -= unmerged.count
                for (write, answer) in unmerged {
                    replies.announce(answer, to: items[write], key: key, isMerged: true)
                    rpc.complete(items[write].id, with: answer)
                }
                unmerged.removeAll(keepingCapacity: true)
            } else if !unmerged.isEmpty, !isFollowed {
                fetchCopy(for: &unmerged, of: pending, clock, &forwarding, over: &rpc, at: now)
            }
            index += 1
        }
    }

    /// Has the ``ForwardingCoordinator`` fetch the entry that the last of some writes of one key has made, and then answer them all.
    private mutating func fetchCopy(
        for unmerged: inout [(index: Int, answer: CacheAnswer)], of pending: borrowing Pending,
        _ clock: HybridTimestamp, _ forwarding: inout ForwardingCoordinator, over rpc: inout PeerRPC,
        at now: Moment
    ) {
        count -= unmerged.count
        let (last, items) = (unmerged.removeLast(), pending.batch.items)
        var forwarded = pending.batch.single(at: last.index, since: pending.beganAt).forwarded(configuration)
        if !unmerged.isEmpty {
            forwarded.companions = RequestChain.Companions(
                executed: exchange(&unmerged, with: []).map {
                    CompletedOperation(operation: items[$0.index].id, answer: $0.answer)
                })
        }
        let request = forwarding.adopt(
            forwarded, sentTo: pending.node, in: pending.ownership, pending.attempt, over: &rpc, at: now)
        forwarding.receive(.decided(last.answer), clock: clock, to: request, over: &rpc, at: now)
    }

    /// Handles a batch that will get no answer; `wasSent` tells whether it may have been executed nonetheless.
    mutating func fail(
        _ key: Key, wasSent: Bool, _ reads: inout ReadCoordinator, _ forwarding: inout ForwardingCoordinator,
        over rpc: inout PeerRPC, at now: Moment
    ) {
        guard var pending = sent.remove(key) else { return }
        fail(&pending, from: 0, wasSent: wasSent, &reads, &forwarding, over: &rpc, at: now)
    }

    mutating func reachedDeadline(
        _ reads: inout ReadCoordinator, _ forwarding: inout ForwardingCoordinator, over rpc: inout PeerRPC,
        at now: Moment
    ) {
        while let (key, task) = timetable.takeDue(at: now.instant) {
            guard var pending = sent[key] else { continue }
            if task != .expire { rpc.probe(pending.address, at: now) }
            switch task {
            case .probe:
                probeStandIns(for: pending, over: &rpc, at: now)
                timetable.add((key, .handoff), at: now.instant)
                continue
            case .hedge: guard mayHedge(pending, key, over: &rpc, at: now) else { continue }
            case .handoff: guard mustHandoff(pending, key, over: rpc, at: now) else { continue }
            case .expire: break
            }
            release(
                &pending, from: 0, only: task == .handoff ? task : .hedge, &reads, &forwarding, over: &rpc,
                at: now)
            if task == .expire || pending.fates.allSatisfy({ $0 == .hedged }) {
                sent.remove(key)
                rpc.take(pending.request)
                continue
            }
            sent[key] = pending
            if task == .handoff {
                timetable.add(
                    (key, .expire),
                    at: pending.beganAt + max(configuration.readTimeout, configuration.writeTimeout))
            }
        }
        dispatch(&reads, &forwarding, over: &rpc, at: now)
    }

    // MARK: Giving requests up

    /// Probes the possible stand-ins early: they may be behind the same partition, and a write has no time to
    /// wait for each in turn.
    private func probeStandIns(for pending: borrowing Pending, over rpc: inout PeerRPC, at now: Moment) {
        let ownership = pending.ownership
        var nodes: [UInt16] = []
        for item in pending.batch.items
        where !item.task.isOwnerRead && nodes.count < ownership.addresses.count {
            let slot = item.request.fingerprint.slot
            for node in ForwardingRoute.candidates(for: slot, in: ownership, hasHelper: true)
            where !nodes.contains(node) {
                nodes.append(node)
            }
        }
        for node in nodes where node != ownership.localIndex {
            rpc.probe(ownership.addresses[Int(node)], at: now)
        }
    }

    /// Whether an overdue batch has to be split into single requests; if not, schedules another check.
    private mutating func mustHandoff(
        _ pending: borrowing Pending, _ key: Key, over rpc: borrowing PeerRPC, at now: Moment
    )
        -> Bool
    {
        let end = pending.beganAt + configuration.failoverTimeout
        if end <= now.instant || rpc.isStalled(pending.address, at: now) || !replica.acceptsRequests {
            return true
        }
        timetable.add((key, .handoff), at: min(now.instant + configuration.probeDelay / 2, end))
        return false
    }

    /// Charges the hedges of a batch to the budget; while that is empty, the reads wait until their member has stalled.
    private mutating func mayHedge(
        _ pending: borrowing Pending, _ key: Key, over rpc: inout PeerRPC, at now: Moment
    )
        -> Bool
    {
        let end = pending.beganAt + configuration.readTimeout
        let member = pending.ownership.table.members[Int(pending.node)].id
        guard
            rpc.mayRetry(causedBy: member, at: now) || end <= now.instant
                || rpc.isStalled(pending.address, at: now)
        else {
            timetable.add((key, .hedge), at: min(now.instant + configuration.probeDelay / 2, end))
            return false
        }
        rpc.retries.spend(retryCount: pending.batch.items.count(where: \.task.isOwnerRead), causedBy: member)
        return true
    }

    private mutating func fail(
        _ pending: inout Pending, from start: Int, wasSent: Bool, _ reads: inout ReadCoordinator,
        _ forwarding: inout ForwardingCoordinator, over rpc: inout PeerRPC, at now: Moment
    ) {
        if !wasSent, pending.fates.isEmpty {
            pending.fates = Array(repeating: .batched, count: pending.batch.items.count)
        }
        for index in start..<pending.batch.items.count
        where !wasSent && pending.fates[index] == .batched && pending.batch.items[index].request.isFollower {
            pending.fates[index] = .accompanying
            begin(index, of: pending, &reads, &forwarding, over: &rpc, at: now)
        }
        release(&pending, from: start, only: nil, &reads, &forwarding, over: &rpc, at: now)
        for case .adopted(let request) in pending.fates[start...] {
            if case .forwarding(let question) = rpc.take(request)?.purpose {
                forwarding.fail(question, wasSent: wasSent, over: &rpc, at: now)
            }
        }
    }

    /// Hedges the reads that any owner may answer and gives the rest to the ``ForwardingCoordinator``, or does `only` one of the two.
    private mutating func release(
        _ pending: inout Pending, from start: Int, only task: Task?, _ reads: inout ReadCoordinator,
        _ forwarding: inout ForwardingCoordinator, over rpc: inout PeerRPC, at now: Moment
    ) {
        let items = pending.batch.items
        if pending.fates.isEmpty { pending.fates = Array(repeating: .batched, count: items.count) }
        for index in start..<items.count where pending.fates[index] == .batched {
            let isHedged = items[index].task.isOwnerRead
            guard task == nil || (task == .hedge) == isHedged else { continue }
            if isHedged {
                pending.fates[index] = .hedged
                begin(index, of: pending, isHedge: true, &reads, &forwarding, over: &rpc, at: now)
            } else {
                handoff(index, of: &pending, &forwarding, over: &rpc, at: now)
            }
        }
    }

    /// Gives a request to the ``ForwardingCoordinator``, together with the followers that are still in the batch.
    private mutating func handoff(
        _ index: Int, of pending: inout Pending, _ forwarding: inout ForwardingCoordinator,
        over rpc: inout PeerRPC,
        at now: Moment
    ) {
        let forwarded: ForwardedRequest
        if pending.batch.isFollowed(at: index), pending.fates[index + 1] == .batched {
            let chain = RequestChain(at: index, in: pending.batch)
            let member = pending.ownership.table.members[Int(pending.node)].id
            forwarded = chain.retry(since: pending.beganAt, silent: member, configuration)
            for follower in chain.range.dropFirst() { pending.fates[follower] = .accompanying }
            count -= chain.range.count
        } else {
            forwarded = pending.batch.single(at: index, since: pending.beganAt).forwarded(configuration)
            count -= 1
        }
        pending.fates[index] = .adopted(
            forwarding.adopt(
                forwarded, sentTo: pending.node, in: pending.ownership, pending.attempt, over: &rpc, at: now))
    }

    /// Starts a request of the batch again as a ``SingleRequest``, or gives a follower back to its caller; it must not have changed anything yet.
    private mutating func begin(
        _ index: Int, of pending: borrowing Pending, isHedge: Bool = false,
        _ reads: inout ReadCoordinator,
        _ forwarding: inout ForwardingCoordinator, over rpc: inout PeerRPC, at now: Moment
    ) {
        count -= 1
        guard !pending.batch.items[index].request.isFollower else {
            return rpc.postpone(pending.batch.items[index].id, as: .unknown)
        }
        let single = pending.batch.single(at: index, since: pending.beganAt)
        do throws(OperationFailure) {
            try single.begin(
                avoiding: isHedge ? pending.address : nil, at: replica, configuration, &reads, &forwarding,
                over: &rpc, at: now
            )
        } catch {
            rpc.complete(single.id, with: .failed(error))
        }
    }
}

import GridCollections
package import GridDeterminism
import GridIdentity
package import GridLink
import GridPlacement
package import GridReplication
package import GridStore
import GridVersioning
package import GridWire

/// Routes the users' operations and the peers' messages of one I/O loop to the components that handle them.
///
/// A node has one data plane per loop, numbered from 0; each has connections of its own to the peers, and all share
/// one ``Replica``. The outbox of a peer is flushed by the plane whose number is the outbox's number modulo the
/// number of planes. A plane performs no input or output and is told the time:
///
///     let begun = plane.begin(request, at: now, into: &effects)
///     perform(effects)
///     wakeUp(at: plane.nextDeadline)
package struct DataPlane: ~Copyable, LinkOwner {
    package typealias Effects = DataPlaneEffects

    package let replica: Replica
    package let configuration: DataPlaneConfiguration
    var rpc: PeerRPC
    private let router: ReadRouter
    private var reads: ReadCoordinator
    private var boundedReads: BoundedReadCoordinator
    private var forwarding: ForwardingCoordinator
    private var batcher: RequestBatcher
    private var batchServer: RequestBatchServer
    private var polls: SharedPolls
    private(set) var sender: ReplicationSender
    private var receiver: ReplicationReceiver
    private var queries: ClusterQueries
    private var fences: FlushCoordinator
    private var invalidations: InvalidationCoordinator
    private var fenceExchange: FenceExchange
    private var changes: ChangeQueries
    private var barrier: VisibilityBarrier
    private var removals: RemovalHorizon
    private var confirmation: SlotConfirmation
    private var copyLeases: CopyLeases
    private var hotKeys: HotKeyReporter
    private var refill: HotKeyRefill
    private var transfers: CollectionTransfers
    private var traces = RequestTraces()
    private var ownership = Ownership.none
    /// The ID of the next operation or cluster query of a user.
    private var nextNumber: UInt64 = 0

    /// Makes a plane whose `clock` tells the time within a long event, give or take a few milliseconds.
    package init(
        number: Int = 0, local: LinkIdentity, replica: Replica, configuration: DataPlaneConfiguration,
        clock: @escaping () -> Instant = { .zero }
    ) {
        self.replica = replica
        self.configuration = configuration
        rpc = PeerRPC(plane: number, local: local, clock: replica.clock, configuration: configuration)
        let postponement = RequestPostponement(configuration)
        router = ReadRouter(replica: replica, postponement: postponement)
        reads = ReadCoordinator(replica: replica, configuration: configuration)
        boundedReads = BoundedReadCoordinator(replica: replica, configuration: configuration)
        forwarding = ForwardingCoordinator(replica: replica, plane: number, configuration: configuration)
        batcher = RequestBatcher(replica: replica, configuration: configuration)
        batchServer = RequestBatchServer(replica: replica, postponement: postponement, clock: clock)
        polls = SharedPolls(replica: replica, configuration: configuration)
        fences = FlushCoordinator(replica: replica, configuration: configuration)
        invalidations = InvalidationCoordinator(replica: replica, configuration: configuration)
        fenceExchange = FenceExchange(replica: replica, configuration: configuration)
        changes = ChangeQueries(replica: replica, configuration: configuration)
        barrier = VisibilityBarrier(replica: replica, configuration: configuration)
        removals = RemovalHorizon(replica: replica, configuration: configuration)
        confirmation = SlotConfirmation(replica: replica, configuration: configuration)
        copyLeases = CopyLeases(replica: replica, writeTimeout: configuration.writeTimeout)
        hotKeys = HotKeyReporter(replica: replica)
        refill = HotKeyRefill(replica: replica, configuration: configuration)
        transfers = CollectionTransfers(replica: replica, configuration: configuration)
        sender = ReplicationSender(replica: replica, configuration: configuration)
        receiver = ReplicationReceiver(replica: replica, configuration: configuration)
        queries = ClusterQueries(replica: replica, configuration: configuration)
    }

    package var links: LinkTable {
        _read { yield rpc.links }
        _modify { yield &rpc.links }
    }

    /// What the plane has done so far.
    package var statistics: DataPlaneStatistics { rpc.statistics }

    /// When ``reachedDeadline(at:into:)`` is due, or `nil` when the plane waits for nothing.
    ///
    /// The getter is mutating for the same reason as that of ``Node``.
    package var nextDeadline: Instant? {
        mutating get {
            rpc.skipObsoleteAlarms()
            var next = min(min(rpc.nextAlarm, sender.nextDeadline), rpc.links.nextDeadline ?? .distantFuture)
            next = min(min(next, batcher.nextDeadline), min(reads.nextDeadline, boundedReads.nextDeadline))
            next = min(next, min(forwarding.nextDeadline, min(fences.nextDeadline, queries.nextDeadline)))
            next = min(
                min(next, changes.nextDeadline), min(invalidations.nextDeadline, fenceExchange.nextDeadline))
            next = min(
                min(next, min(copyLeases.nextDeadline, receiver.nextDeadline)),
                min(removals.nextDeadline, rpc.links.answersAreDueAt))
            next = min(min(next, confirmation.nextDeadline), min(hotKeys.nextDeadline, refill.nextDeadline))
            next = min(next, transfers.nextDeadline)
            if polls.count > 0 { next = min(next, polls.nextDeadline) }
            return next == .distantFuture ? nil : next
        }
    }

    /// How many operations of users and peers are under way.
    @inline(__always)
    package var operationCount: Int {
        @inline(__always) get {
            reads.count + boundedReads.count + forwarding.count + batcher.count + fences.count + polls.count
        }
    }

    /// Traps when a component contradicts itself.
    package mutating func checkInvariants() {
        sender.checkInvariants(over: rpc)
        queries.checkInvariants()
        batcher.checkInvariants()
        barrier.checkInvariants()
        precondition(
            rpc.effects.links.isEmpty && rpc.effects.completed.isEmpty, "effects are kept from the driver")
        let waits = [
            (reads.count, reads.nextDeadline), (boundedReads.count, boundedReads.nextDeadline),
            (forwarding.count, forwarding.nextDeadline), (fences.count, fences.nextDeadline),
            (batcher.count, batcher.nextDeadline), (invalidations.count, invalidations.nextDeadline),
            (changes.count, changes.nextDeadline), (polls.count, polls.nextDeadline),
        ]
        precondition(waits.allSatisfy { $0 == 0 || $1 != .distantFuture }, "an operation has no deadline")
    }

    // MARK: Events

    /// Does what is due; early, late and repeated calls are harmless.
    package mutating func reachedDeadline(at now: Moment, into effects: inout DataPlaneEffects) {
        swap(&effects, &rpc.effects)
        defer { swap(&effects, &rpc.effects) }
        while min(rpc.nextAlarm, sender.nextDeadline) <= now.instant {
            switch rpc.nextAlarm <= sender.nextDeadline ? rpc.takeAlarm(at: now.instant) : nil {
            case .request(let key):
                guard !sender.waitsLonger(for: key, over: &rpc, at: now), let request = rpc.take(key) else {
                    continue
                }
                sender.noteTimeout(of: request, at: now)
                fail(request, key, wasSent: true, at: now)
            case .disconnect(let address):
                if !ownership.addresses.contains(address) { disconnect(address, at: now) }
            case .withdraw(let link):
                if rpc.links.withdrawMessages(on: link) { failRequests(on: link, wereSent: false, at: now) }
            case .visibility: barrier.reachedDeadline(over: &rpc, at: now)
            case .messages: barrier.messages.reachedDeadline(over: &rpc, at: now)
            case nil: sender.flushNext(over: &rpc, at: now)
            }
        }
        for lost in rpc.links.superviseLinks(at: now.instant, into: &rpc.effects.links) {
            failRequests(on: lost.link, wereSent: lost.wasEstablished, at: now)
        }
        batcher.reachedDeadline(&reads, &forwarding, over: &rpc, at: now)
        polls.reachedDeadline(&batchServer, &reads, &forwarding, over: &rpc, at: now)
        forwarding.reachedDeadline(over: &rpc, at: now)
        resumeDegradedReads(at: now)
        reads.reachedDeadline(over: &rpc, at: now)
        boundedReads.reachedDeadline(over: &rpc, at: now)
        fences.reachedDeadline(over: &rpc, at: now)
        queries.reachedDeadline(over: &rpc, at: now)
        invalidations.reachedDeadline(over: &rpc, at: now)
        fenceExchange.reachedDeadline(over: &rpc, at: now)
        changes.reachedDeadline(&barrier, over: &rpc, at: now)
        removals.reachedDeadline(over: &rpc, at: now)
        removals.claim(at: now)
        confirmation.reachedDeadline(over: &rpc, at: now)
        confirmation.claim(at: now)
        copyLeases.reachedDeadline(over: &rpc, at: now)
        hotKeys.reachedDeadline(over: &rpc, at: now)
        refill.reachedDeadline(over: &rpc, at: now)
        receiver.reachedDeadline(over: &rpc, at: now)
        transfers.claim(at: now)
        transfers.reachedDeadline(over: &rpc, at: now)
        replica.collections.takeWoken(into: &rpc.effects.wokenOutboxes)
        replica.sendInvalidations(waking: &rpc.effects.wokenOutboxes)
        rpc.links.releaseAnswers(at: now.instant)
        rpc.flush()
    }

    /// Sends the open request batches; the driver calls it once it has begun all the requests that it has at hand.
    package mutating func sendRequestBatches(at now: Moment, into effects: inout DataPlaneEffects) {
        swap(&effects, &rpc.effects)
        defer { swap(&effects, &rpc.effects) }
        batcher.dispatch(&reads, &forwarding, over: &rpc, at: now)
        polls.dispatch(&batchServer, &reads, &forwarding, over: &rpc, at: now)
        resumeDegradedReads(at: now)
        rpc.flush()
    }

    /// Schedules the flush of an outbox of this plane that has something to send.
    package mutating func outboxWoke(_ outbox: Outbox, at now: Moment, into effects: inout DataPlaneEffects) {
        swap(&effects, &rpc.effects)
        defer { swap(&effects, &rpc.effects) }
        sender.wake(outbox, over: &rpc, at: now)
        removals.claim(at: now)
    }

    /// Gives a request of this plane that waits for a key lock its turn.
    package mutating func resume(_ waiter: LockWaiter, at now: Moment, into effects: inout DataPlaneEffects) {
        swap(&effects, &rpc.effects)
        defer { swap(&effects, &rpc.effects) }
        forwarding.resume(waiter, over: &rpc, at: now)
        resumeDegradedReads(at: now)
        rpc.flush()
    }

    /// Continues a replica comparison after the ``Upkeep`` has done its part.
    package mutating func resume(
        with result: ComparisonResult, at now: Moment, into effects: inout DataPlaneEffects
    ) {
        swap(&effects, &rpc.effects)
        defer { swap(&effects, &rpc.effects) }
        switch result.content {
        case .answer(let kind, let payload, let request, let link):
            rpc.reply(kind: kind, to: request, on: link, at: now) { $0.writeBytes(payload.span) }
        case .outcomes(let outcomes, let rest, let outbox):
            sender.receive(outcomes, rest: rest, of: outbox, over: &rpc, at: now)
        }
        replica.sendInvalidations(waking: &rpc.effects.wokenOutboxes)
        rpc.flush()
    }

    /// Switches to a newly published ownership.
    ///
    /// The plane drops its connections to departed members, and fails the requests that were pending on them.
    package mutating func ownershipChanged(
        to ownership: Ownership, at now: Moment, into effects: inout DataPlaneEffects
    ) {
        swap(&effects, &rpc.effects)
        defer { swap(&effects, &rpc.effects) }
        let former = exchange(&self.ownership, with: ownership)
        let (departed, formerIndexes) = (
            ownership.addressesGone(since: former), ownership.table.indexes(in: former.table)
        )
        rpc.proximity = ownership.proximity
        reads.ownershipChanged(to: ownership)
        for address in departed {
            // Answers to forwarded requests may be in transit to or from the member, so the connection stays a little longer.
            if forwarding.count + batcher.count + polls.count > 0, !rpc.isSilent(address, at: now) {
                let delay =
                    replica.completeness.haveLeft(
                        former.nodes(former.others.filter { former.addresses[Int($0)] == address }))
                    ? configuration.failoverTimeout : configuration.probeDelay
                rpc.set(.disconnect(address), at: now.instant + delay)
            } else {
                disconnect(address, at: now)
            }
        }
        var dropped: [LinkID] = []
        if let index = ownership.localIndex {
            dropped += rpc.links.introduce(
                as: ownership.table.members[Int(index)].id, into: &rpc.effects.links)
        }
        for index in formerIndexes.indices where formerIndexes[index] == nil {
            // A member that was started again may have the address of its former process.
            dropped += rpc.links.drop(
                ownership.addresses[index], except: ownership.table.members[index].id,
                into: &rpc.effects.links)
        }
        for link in dropped { failRequests(on: link, wereSent: true, at: now) }
        // Connect to new members of other zones now, because the handshake would delay the first request too long.
        for member in ownership.others
        where formerIndexes[Int(member)] == nil && !ownership.proximity.zone(of: member).isLocal {
            rpc.probe(ownership.addresses[Int(member)], at: now)
        }
        sender.ownershipChanged(to: ownership)
        fenceExchange.ownershipChanged(at: now)
        confirmation.claim(at: now)
        replica.sendInvalidations(waking: &rpc.effects.wokenOutboxes)
        rpc.flush()
    }

    package mutating func linkWasLost(_ lost: LostLink, at now: Moment, into effects: inout DataPlaneEffects)
    {
        swap(&effects, &rpc.effects)
        defer { swap(&effects, &rpc.effects) }
        // Keep counting the silence: a new connection may get no answer either, and a request has no time to wait twice.
        if lost.reason == .reset, let start = lost.silentSince, ownership.addresses.contains(lost.address) {
            rpc.links.probe(lost.address, since: start, at: now.instant, into: &rpc.effects.links)
        }
        failRequests(on: lost.link, wereSent: lost.wasEstablished, at: now)
    }

    // MARK: Requests of users

    /// Begins what a user asks for; what this node can answer by itself is answered at once.
    ///
    /// Of a read the user needs only `part`. The `trace` is passed on to the peers that are asked. A caller that supplies a
    /// `name` must do so for all its requests, and the names of those under way must differ.
    package mutating func begin(
        _ request: CacheRequest, part: ValuePart = .whole, size: RequestSize = .ignored,
        tracedBy trace: TraceContext? = nil, named name: OperationID? = nil, at now: Moment,
        into effects: inout DataPlaneEffects
    ) -> BegunOperation {
        if let (action, operand) = request.action(reading: part) {
            var options = SingleRequest.Options(trace: trace, isWatched: replica.changeWatch.isWatching)
            if case .read(_, _, let floor) = request { options.floor = floor }
            if case .orderedRead(_, let watches) = request { options.watches = watches }
            let key = request.key
            var keyed = KeyRequest(action, replica.fingerprint(of: key.span))
            keyed.size = size
            return begin(
                keyed, key: key.span, operand: operand.span, options, named: name, at: now, into: &effects
            ) { (key, operand) }
        }
        // A leaving node still ends its transactions, because some of their primaries may have committed.
        let isOwed = request.locking?.releasesKeys == true && !replica.primaryState.hasResigned
        return begin(name, isOwed: isOwed, at: now, into: &effects) { (plane, id) throws(OperationFailure) in
            if !isOwed, let overload = plane.overload { throw overload }
            if case .boundedRead(let key, let staleness) = request {
                try plane.boundedReads.begin(
                    id, key: key, maximumStaleness: staleness, tracedBy: trace, over: &plane.rpc, at: now)
            } else if case .transaction(let transaction, let concern) = request {
                var forwarded = ForwardedRequest(
                    .transaction(transaction), concern, for: .user(id), tracedBy: trace,
                    timeout: plane.configuration.writeTimeout, at: now.instant)
                forwarded.adopt(size)
                forwarded.options.wantsInvalidation =
                    plane.replica.changeWatch.isWatching && forwarded.hasSlot { !plane.replica.owns($0) }
                try plane.forwarding.begin(forwarded, over: &plane.rpc, at: now)
            }
        }
    }

    /// Begins a request whose key and operand are borrowed; its answer is always a ``CompletedOperation``.
    ///
    /// The ``ChangeWatch`` may not hear of later changes of its key.
    package mutating func begin(
        _ request: KeyRequest, key: Span<UInt8>, operand: Span<UInt8>, named name: OperationID,
        at now: Moment,
        into effects: inout DataPlaneEffects
    ) {
        guard !request.isFollower else {
            let isTaken =
                overload == nil
                && batcher.extendChain(request, key: key, operand: operand, named: name, at: now)
            if isTaken { return rpc.statistics.remoteOperationCount += 1 }
            return effects.completed.append(CompletedOperation(operation: name, answer: .deferred))
        }
        batcher.endChain()
        let begun = begin(
            request, key: key, operand: operand, SingleRequest.Options(), named: name, at: now, into: &effects
        ) { ([UInt8](copying: key), [UInt8](copying: operand)) }
        if case .answered(let answer) = begun {
            effects.completed.append(CompletedOperation(operation: name, answer: answer))
        }
    }

    /// Answers a read from this node's memory, or adds the request to a batch; otherwise it goes on its own, with its `bytes`.
    @inline(__always)
    private mutating func begin(
        _ request: KeyRequest, key: Span<UInt8>, operand: Span<UInt8>, _ options: SingleRequest.Options,
        named name: OperationID?, at now: Moment, into effects: inout DataPlaneEffects,
        bytes: () -> (key: [UInt8], operand: [UInt8])
    ) -> BegunOperation {
        var (request, options, ticket, near) = (request, options, NearCache.Ticket(0), NearRoute?.none)
        let id = name ?? OperationID(rawValue: nextNumber)
        // This plane may not have been told of the published ownership yet.
        let isCurrent = ownership.localIndex != nil && replica.primaryState.goes(by: ownership)
        let ownership = isCurrent ? ownership : replica.ownership
        do throws(OperationFailure) {
            try replica.checkIsServing()
            if case .read(.owners(let level), let part) = request.action {
                switch try router.route(
                    key, request.fingerprint, level: level, part: part, floor: options.floor,
                    under: ownership, at: now)
                {
                case .answered(let answer): return .answered(answer)
                case .remote(let source, let route, let reserved, let copies):
                    (request.action, near, ticket) = (.read(source, part), route, reserved)
                    if copies {
                        let primary = ownership.table.primary(of: request.fingerprint.slot)
                        leaseCopies(from: primary, under: ownership, at: now, into: &effects)
                        if let route {
                            leaseCopies(from: route.owner, under: ownership, at: now, into: &effects)
                        }
                    }
                    options.wantsInvalidation =
                        ticket != 0
                        || options.isWatched && !ownership.owns(request.fingerprint.slot)
                }
            } else {
                options.wantsInvalidation =
                    options.isWatched && !request.isBlindWrite && !ownership.owns(request.fingerprint.slot)
                if _slowPath(rpc.spansZones), case .update(let rule, let concern) = request.action {
                    near = NearRoute.of(
                        rule, concern, key: key, request.fingerprint, under: ownership, at: replica, now.wall)
                }
            }
            if let overload { throw overload }
        } catch {
            rpc.statistics.failedOperationCount += 1
            return .answered(.failed(error))
        }
        if options.fitIntoBatch(withTicket: ticket != 0),
            batcher.take(
                request, key: key, operand: operand, named: id, ticket: ticket, near, under: ownership,
                at: now,
                into: &effects)
                || polls.take(request, key: key, operand: operand, named: id, at: now, into: &effects)
        {
            nextNumber += 1
            rpc.statistics.remoteOperationCount += 1
            return .pending(id)
        }
        (options.nearFloor, options.size) = (near?.floor, request.size)
        let owned = bytes()
        return begin(
            SingleRequest(
                id: id, action: request.action, key: owned.key, operand: owned.operand, beganAt: now.instant,
                options: options),
            at: now, into: &effects)
    }

    /// Starts renewing the lease for near copies from a member, unless a plane does so already.
    private mutating func leaseCopies(
        from node: UInt16?, under ownership: Ownership, at now: Moment, into effects: inout DataPlaneEffects
    ) {
        guard let node, ownership.copySources[Int(node)].claimRenewal()
        else { return }
        swap(&effects, &rpc.effects)
        defer { swap(&effects, &rpc.effects) }
        copyLeases.begin(with: node, in: ownership, over: &rpc, at: now)
        rpc.flush()
    }

    @inline(never)
    private mutating func begin(_ single: SingleRequest, at now: Moment, into effects: inout DataPlaneEffects)
        -> BegunOperation
    {
        begin(single.id, at: now, into: &effects) { (plane, _) throws(OperationFailure) in
            try single.begin(
                at: plane.replica, plane.configuration, &plane.reads, &plane.forwarding, over: &plane.rpc,
                at: now
            )
        }
    }

    /// Begins to read one member's copy of a key, so that an operator can see where copies differ.
    ///
    /// Nobody else is asked, and nothing is repaired. `owner` is a position in the placement of `ownership`.
    package mutating func beginInspection(
        of key: [UInt8], at owner: UInt16, in ownership: Ownership, named name: OperationID? = nil,
        at now: Moment,
        into effects: inout DataPlaneEffects
    ) -> BegunOperation {
        begin(name, at: now, into: &effects) { (plane, id) throws(OperationFailure) in
            try plane.replica.check(key: key)
            if let overload = plane.overload { throw overload }
            let query = ReadCoordinator.Query(id: id, key: key, isInspection: true)
            plane.reads.inspect(query, at: owner, in: ownership, over: &plane.rpc, at: now)
        }
    }

    /// Begins a cluster query; the answer comes as a ``CompletedQuery``, perhaps with the effects of this call.
    package mutating func begin(
        _ clusterQuery: ClusterQuery, at now: Moment, into effects: inout DataPlaneEffects
    ) -> ClusterQueryID {
        swap(&effects, &rpc.effects)
        defer { swap(&effects, &rpc.effects) }
        let id = ClusterQueryID(rawValue: nextNumber)
        nextNumber += 1
        do throws(OperationFailure) {
            // A visibility query must not fail: locks and shutdown wait on it. Each caller has only one at a time.
            if clusterQuery != .visibility { try queries.checkCapacity(for: clusterQuery) }
            switch clusterQuery {
            case .flush(let space): fences.begin(id, of: space, over: &rpc, at: now)
            case .invalidate(let tags):
                let (count, maximum) = (invalidations.count, configuration.maximumOperationCount)
                guard count < maximum else { throw .overloaded(pending: count, maximum: maximum) }
                invalidations.begin(id, of: tags, over: &rpc, at: now)
                fenceExchange.claim(at: now)
            case .changes(let question): try changes.begin(id, question, &barrier, over: &rpc, at: now)
            case .visibility:
                let answer = CompletedQuery(clusterQuery: id, result: .success(ClusterQueryResults()))
                barrier.hold([.answer(answer)], over: &rpc, at: now)
            case .member(let member, .clientReport(let report))
            where barrier.messages.send(report, to: member, answering: id, over: &rpc, at: now):
                break
            case .list, .count, .draw, .share, .member, .syncStatus, .snapshots, .delivery:
                queries.begin(id, clusterQuery, over: &rpc, at: now)
            }
            rpc.flush()
        } catch {
            rpc.effects.completedQueries.append(CompletedQuery(clusterQuery: id, result: .failure(error)))
        }
        return id
    }

    /// Takes the messages of the node's ``PublicationQueue``, and sends them once the writes before them are visible.
    ///
    /// - Precondition: this is the first plane, since the messages of a node have one order.
    package mutating func takePublications(at now: Moment, into effects: inout DataPlaneEffects) {
        precondition(rpc.plane == 0, "plane \(rpc.plane) takes the node's messages")
        swap(&effects, &rpc.effects)
        defer { swap(&effects, &rpc.effects) }
        barrier.hold(replica.publications.take().map(Notice.message), over: &rpc, at: now)
        rpc.flush()
    }

    /// The error for a new operation if too many are under way.
    private var overload: OperationFailure? {
        // The getter is mutating because a nonmutating one would copy the whole plane.
        @inline(__always) mutating get {
            let (count, maximum) = (operationCount, configuration.maximumOperationCount)
            return count < maximum ? nil : .overloaded(pending: count, maximum: maximum)
        }
    }

    /// Names an operation, lets `start` begin it, and returns its answer if it has completed already.
    @inline(__always)
    private mutating func begin(
        _ name: OperationID?, isOwed: Bool = false, at now: Moment, into effects: inout DataPlaneEffects,
        _ start: (inout DataPlane, OperationID) throws(OperationFailure) -> Void
    ) -> BegunOperation {
        swap(&effects, &rpc.effects)
        defer { swap(&effects, &rpc.effects) }
        let id = name ?? OperationID(rawValue: nextNumber)
        nextNumber += 1
        do throws(OperationFailure) {
            if !isOwed { try replica.checkIsServing() }
            try start(&self, id)
        } catch {
            rpc.statistics.failedOperationCount += 1
            return .answered(.failed(error))
        }
        resumeDegradedReads(at: now)
        rpc.flush()
        guard rpc.effects.completed.last?.operation == id else {
            rpc.statistics.remoteOperationCount += 1
            return .pending(id)
        }
        return .answered(rpc.effects.completed.removeLast().answer)
    }

    private mutating func resumeDegradedReads(at now: Moment) {
        while let forwarded = forwarding.takeDegradedRead() {
            reads.begin(degraded: forwarded, over: &rpc, at: now)
        }
    }

    // MARK: Messages of peers

    package mutating func receiveMessage(
        kind: UInt8, _ payload: Span<UInt8>, on link: LinkID, at now: Moment,
        into effects: inout DataPlaneEffects
    ) throws(WireError) {
        guard !replica.forgotten.contains(rpc.links.peer(of: link)) else { return }
        rpc.zone(at: rpc.links.address(of: link))?.count(
            receivedByteCount: FrameHeader.byteCount + payload.count)
        guard _slowPath(kind == DataKind.compressed) else {
            return try serve(kind: kind, payload, on: link, at: now, into: &effects)
        }
        let message = try CompressedMessage(
            payload, maximumByteCount: configuration.link.maximumPayloadByteCount)
        let expanded = message.payload
        try serve(kind: message.kind, expanded.span, on: link, at: now, into: &effects)
    }

    private mutating func serve(
        kind: UInt8, _ payload: Span<UInt8>, on link: LinkID, at now: Moment,
        into effects: inout DataPlaneEffects
    ) throws(WireError) {
        swap(&effects, &rpc.effects)
        defer { swap(&effects, &rpc.effects) }
        var reader = WireReader(payload)
        let header = try reader.readDataHeader()
        let isClockAcceptable = replica.observe(header.clock, at: now.wall)
        let message = PeerMessage(
            kind: kind, header: header, link: link, isClockAcceptable: isClockAcceptable)
        rpc.statistics.receivedMessageCount += 1
        let trace = traces.take(for: header.request, on: link)
        if let trace, let request = TracedRequest.Kind(messageKind: kind) {
            rpc.effects.report(trace, request, from: links.peer(of: link))
        }
        switch kind {
        case DataKind.read: try router.serve(message, &reader, over: &rpc, at: now)
        case DataKind.requestBatch:
            guard try batchServer.serve(message, &reader, over: &rpc, at: now) else { break }
            polls.begin(&batchServer, &reads, &forwarding, over: &rpc, at: now)
        case DataKind.sharedPoll: try polls.serve(message, &reader, over: &rpc, at: now)
        case DataKind.replicate, DataKind.replicateWithDeltas:
            try receiver.serveBatch(message, &reader, from: links.peer(of: link), over: &rpc, at: now)
        case DataKind.replicateIndirectly:
            try receiver.serveIndirectBatch(message, &reader, over: &rpc, at: now)
        case DataKind.keyInvalidations:
            try copyLeases.serveInvalidations(&reader, from: links.peer(of: link), at: now.instant)
        case DataKind.renewal: try copyLeases.serveRenewal(message, &reader, over: &rpc, at: now.instant)
        case DataKind.recall: try copyLeases.serveRecall(message, &reader, over: &rpc, at: now)
        case DataKind.forwardedRequest:
            try forwarding.serveForwardedRequest(
                message, &reader, tracedBy: trace, unless: overload, over: &rpc, at: now)
        case DataKind.replicaQuery: try forwarding.serveReplicaQuery(message, &reader, over: &rpc, at: now)
        case DataKind.slotClaim: try confirmation.serve(message, &reader, over: &rpc, at: now)
        case DataKind.flush: try fences.serve(message, &reader, over: &rpc, at: now)
        case DataKind.invalidation:
            try invalidations.serve(message, &reader, over: &rpc, at: now)
            fenceExchange.claim(at: now)
        case DataKind.fences: try fenceExchange.serve(message, &reader, over: &rpc, at: now)
        case DataKind.changes: try changes.serve(message, &reader, over: &rpc, at: now)
        case DataKind.drain: barrier.serve(message, over: &rpc, at: now)
        case DataKind.postponement:
            // A leaving node does not delay its handoff, because its leave would then seem to make no progress.
            guard !replica.isLeaving else { return }
            rpc.outbox(behind: link, in: replica.ownership)?.postponeLaterHandoffs(
                until: now.instant + Handoff.postponement)
        case DataKind.nudge: replica.changeLog.nudge()
        case DataKind.clusterQuery, DataKind.barrier:
            try queries.serve(message, &reader, over: &rpc, at: now)
        case DataKind.boundedRead:
            try boundedReads.serve(&reader, header, on: link, over: &rpc, at: now)
        case DataKind.watermark:
            try boundedReads.serveWatermark(message, &reader, over: &rpc, at: now)
        case DataKind.check: try responder.serveCheck(message, &reader, over: &rpc, at: now)
        case DataKind.compare: try responder.serveQuestions(message, &reader, over: rpc, at: now)
        case DataKind.discard: try responder.serveDiscards(message, &reader, over: rpc)
        case DataKind.request: try responder.serveRequests(message, &reader, over: &rpc)
        case DataKind.messages:
            try MessageReceiver(replica: replica, configuration: configuration)
                .serve(message, &reader, over: &rpc, at: now)
        case DataKind.hotKeys: try hotKeys.serve(message, &reader, over: &rpc, at: now)
        case DataKind.missingHotKeys: try refill.serveRequest(message, &reader, over: &rpc, at: now)
        case DataKind.hotEntries:
            try refill.serveEntries(message, &reader, from: links.peer(of: link), at: now)
        case DataKind.collectionPart: try transfers.serve(message, &reader, over: &rpc, at: now)
        case DataKind.trace: traces.announce(header.request, on: link, try reader.readTraceContext())
        case _ where DataKind.isAnswer(kind): try receiveAnswer(message, &reader, at: now)
        default: rpc.decline(kind: kind, header, on: link, at: now)
        }
        replica.collections.takeWoken(into: &rpc.effects.wokenOutboxes)
        replica.sendInvalidations(waking: &rpc.effects.wokenOutboxes)
        removals.claim(at: now)
        confirmation.claim(at: now)
        hotKeys.claim(at: now)
        transfers.claim(at: now)
        resumeDegradedReads(at: now)
    }

    private var responder: RepairResponder { RepairResponder(replica: replica) }

    /// Passes an answer to the component that asked; an unreadable or mismatched answer counts as a failure of the peer.
    private mutating func receiveAnswer(_ message: PeerMessage, _ reader: inout WireReader, at now: Moment)
        throws(WireError)
    {
        let (kind, key) = (message.kind, PeerRequest.Key(rawValue: message.header.request))
        guard let request = rpc.take(key) else {
            let peer = links.peer(of: message.link)
            return rpc.retries.spend(wastedByteCount: reader.remainingByteCount, causedBy: peer)
        }
        var isTaken = false
        defer {
            if !isTaken { fail(request, key, wasSent: kind != DataKind.unsupported, at: now) }
        }
        switch request.purpose {
        case .forwarding(let question):
            guard
                try forwarding.receive(kind: kind, &reader, message.header, to: question, over: &rpc, at: now)
            else { return }
        case .requestBatch(let batch) where kind == DataKind.requestBatchReply:
            try batcher.receive(
                &reader, message.header, sentAt: request.sentAt, for: batch, &reads, &forwarding, over: &rpc,
                at: now)
        case .read(let read, let node) where kind == DataKind.readAnswer:
            try reads.receive(&reader, from: node, sentAt: request.sentAt, for: read, over: &rpc, at: now)
        case .read(let read, _) where kind == DataKind.readPostponed:
            let byteCount = try reader.readCount(of: "value", maximum: Int(UInt32.max))
            guard reads.postpone(read, byteCount: byteCount, over: &rpc) else { return }
        case .sharedPoll(let poll, let node) where kind == DataKind.sharedPollAnswer:
            let holdings = try reader.readBytes(reader.remainingByteCount)
            polls.receive(
                holdings, from: node, for: poll, &batchServer, &reads, &forwarding, over: &rpc, at: now)
        case .boundedRead(let read, let node) where kind == DataKind.boundedAnswer:
            boundedReads.receive(try reader.readBoundedAnswer(), from: node, for: read, over: &rpc, at: now)
        case .watermark where kind == DataKind.watermarkAnswer:
            boundedReads.receive(try reader.readWatermark(), to: key, over: &rpc, at: now)
        case .removalHorizon where kind == DataKind.watermarkAnswer:
            removals.receive(try reader.readWatermark(), to: key)
        case .hotKeyRefill where kind == DataKind.watermarkAnswer:
            refill.receive(try reader.readWatermark(), to: key, over: &rpc, at: now)
        case .collectionPart(let collection) where kind == DataKind.collectionPartAnswer:
            let part = reader.remainingByteCount > 0 ? try CollectionPart(from: &reader) : nil
            transfers.receive(part, ofKey: collection, at: now)
        case .slotClaim where kind == DataKind.slotClaimAnswer: try confirmation.receive(&reader, to: key)
        case .flush(let flush, let node) where kind == DataKind.flushAnswer:
            fences.receive(try reader.readFlushAnswer(), from: node, for: flush, over: &rpc, at: now)
        case .invalidation(let invalidation, let node) where kind == DataKind.invalidationAnswer:
            try invalidations.receive(&reader, from: node, for: invalidation, over: &rpc, at: now)
        case .fences(let peer) where kind == DataKind.fencesAnswer:
            fenceExchange.receive(message, from: peer, over: &rpc, at: now)
        case .changes(let query, let node) where kind == DataKind.changesAnswer:
            try changes.receive(&reader, from: node, for: query, &barrier, over: &rpc, at: now)
        case .visibility(let node) where kind == DataKind.drainAnswer:
            barrier.receive(try reader.readDrainAnswer(), from: node, over: &rpc, at: now)
        case .messages(let member) where kind == DataKind.messageReceipt:
            barrier.messages.receive(
                try MessageReceipt.read(from: &reader), from: member, over: &rpc, at: now)
        case .indirectMessages(let link, let asked) where kind == DataKind.messageReceipt:
            MessageReceiver.answer(
                asked, on: link, with: try MessageReceipt.read(from: &reader), over: &rpc, at: now)
        case .invalidations(let outbox, let number) where kind == DataKind.recallAnswer:
            outbox.acknowledgeInvalidations(upTo: number)
        case .barrier(let wait, let node) where kind == DataKind.barrierAnswer:
            let answer = (try reader.readBarrierAnswer(), rpc.links.peer(of: message.link))
            queries.receive(answer, from: node, at: wait, over: &rpc, at: now)
        case .clusterQuery(let clusterQuery) where kind == DataKind.clusterQueryAnswer:
            queries.receive(try reader.readMemberAnswer(), for: clusterQuery, over: &rpc, at: now)
        case .batch(let outbox, let isIndirect) where kind == DataKind.replicated:
            sender.receive(
                try receiver.readAnswer(&reader), to: key, of: outbox, isIndirect: isIndirect,
                sentAt: request.sentAt, over: &rpc, at: now)
        case .indirectBatch(let link, let asked) where kind == DataKind.replicated:
            receiver.answer(asked, on: link, with: try receiver.readAnswer(&reader), over: &rpc, at: now)
        case .comparison(let outbox) where kind == DataKind.checkAnswer || kind == DataKind.compareAnswer:
            sender.receive(
                kind == DataKind.checkAnswer
                    ? .check(try reader.readDigestAnswer()) : .slots(try reader.readSlotAnswers()),
                of: outbox, sentAt: request.sentAt, over: &rpc, at: now)
        case .comparison(let outbox) where kind == DataKind.discardAnswer:
            sender.receive(.discarded, of: outbox, sentAt: request.sentAt, over: &rpc, at: now)
        case .requestBatch, .read, .boundedRead, .watermark, .flush, .barrier, .clusterQuery, .batch,
            .indirectBatch, .sharedPoll, .messages, .indirectMessages, .slotClaim, .hotKeyRefill,
            .collectionPart,
            .comparison, .invalidation, .fences, .changes, .removalHorizon, .visibility, .invalidations:
            return
        }
        isTaken = true
    }

    // MARK: Failures

    /// Handles a request that will get no answer; `wasSent` tells whether the peer may have acted on it nonetheless.
    private mutating func fail(_ request: PeerRequest, _ key: PeerRequest.Key, wasSent: Bool, at now: Moment)
    {
        switch request.purpose {
        case .requestBatch(let batch):
            batcher.fail(batch, wasSent: wasSent, &reads, &forwarding, over: &rpc, at: now)
        case .read(let read, let node): reads.fail(node, for: read, over: &rpc, at: now)
        case .sharedPoll(let poll, let node):
            polls.receive(
                Span(), from: node, for: poll, &batchServer, &reads, &forwarding, over: &rpc, at: now)
        case .boundedRead(let read, let node):
            boundedReads.receive(nil, from: node, for: read, over: &rpc, at: now)
        case .watermark: boundedReads.receive(nil, to: key, over: &rpc, at: now)
        case .removalHorizon: removals.receive(nil, to: key)
        case .hotKeyRefill: refill.receive(nil, to: key, over: &rpc, at: now)
        case .collectionPart(let collection): transfers.receive(nil, ofKey: collection, at: now)
        case .slotClaim: confirmation.fail(over: &rpc)
        case .forwarding(let question):
            forwarding.fail(question, wasSent: wasSent, over: &rpc, at: now)
        case .flush(let flush, let node):
            fences.receive(nil, from: node, for: flush, over: &rpc, at: now)
        case .invalidation(let invalidation, let node):
            invalidations.fail(node, for: invalidation, over: &rpc, at: now)
        case .fences(let peer): fenceExchange.fail(peer)
        case .changes(let query, let node): changes.fail(node, for: query, &barrier, over: &rpc, at: now)
        case .visibility(let node): barrier.receive(nil, from: node, over: &rpc, at: now)
        case .messages(let member): barrier.messages.receive(nil, from: member, over: &rpc, at: now)
        case .indirectMessages(let link, let asked):
            MessageReceiver.answer(asked, on: link, with: .unreachable, over: &rpc, at: now)
        case .invalidations(let outbox, _): outbox.acknowledgeInvalidations(upTo: nil)
        case .barrier(let wait, let node):
            queries.receive(nil, from: node, at: wait, over: &rpc, at: now)
        case .clusterQuery(let clusterQuery): queries.receive(nil, for: clusterQuery, over: &rpc, at: now)
        case .batch(let outbox, let isIndirect):
            sender.fail(key, of: outbox, isIndirect: isIndirect, over: &rpc, at: now)
        case .indirectBatch(let link, let asked):
            receiver.answer(asked, on: link, with: BatchAnswer(receipt: .unreachable), over: &rpc, at: now)
        case .comparison(let outbox):
            sender.receive(nil, of: outbox, sentAt: request.sentAt, over: &rpc, at: now)
        }
    }

    private mutating func disconnect(_ address: NodeAddress, at now: Moment) {
        let wasConnected = links.isConnected(to: address)
        for link in rpc.links.drop(address, into: &rpc.effects.links) {
            failRequests(on: link, wereSent: wasConnected, at: now)
        }
    }

    /// Fails everything that was asked on a connection and is not answered.
    private mutating func failRequests(on link: LinkID, wereSent: Bool, at now: Moment) {
        for key in rpc.requests(where: { $0.link == link }) {
            if let request = rpc.take(key) { fail(request, key, wasSent: wereSent, at: now) }
        }
        resumeDegradedReads(at: now)
    }
}

extension PeerRequest {
    /// Which component gets the answer; members are named by their index in the ownership that this component used.
    enum Purpose: Sendable {
        case requestBatch(RequestBatcher.Key)
        case read(ReadCoordinator.Key, node: UInt16)
        case sharedPoll(SharedPolls.Key, node: UInt16)
        case boundedRead(BoundedReadCoordinator.Key, node: UInt16)
        /// A request for a member's watermark, on behalf of a bounded read.
        case watermark
        /// A request for a member's watermark, on behalf of the ``RemovalHorizon``.
        case removalHorizon
        /// A request for a member's watermark, on behalf of the ``HotKeyRefill``.
        case hotKeyRefill
        /// A request for the next part of the collection with this key.
        case collectionPart([UInt8])
        case slotClaim
        case forwarding(ForwardingCoordinator.Question)
        case flush(FlushCoordinator.Key, node: UInt16)
        case invalidation(InvalidationCoordinator.Key, node: UInt16)
        case fences(NodeID)
        case changes(ChangeQueries.Key, node: UInt16)
        case barrier(DeliveryBarrier.Key, node: UInt16)
        case visibility(node: UInt16)
        /// A batch of messages for a member, sent to it or to one that passes it on.
        case messages(NodeID)
        /// The messages of another member, passed on for it; the answer goes back on its connection.
        case indirectMessages(LinkID, request: UInt64)
        /// A request to acknowledge the invalidations up to the message with this number.
        case invalidations(Outbox, number: UInt64)
        /// A batch for the owner behind an outbox, sent to it or to a member that passes it on.
        case batch(Outbox, isIndirect: Bool)
        /// The batch of another member, passed on for it; the answer goes back on its connection.
        case indirectBatch(LinkID, request: UInt64)
        /// A question of anti-entropy to the owner behind an outbox.
        case comparison(Outbox)
        /// The request of a cluster query to one member.
        case clusterQuery(ClusterQueries.Key)

        /// Bulk requests keep their order, but other messages may overtake them.
        ///
        /// If a comparison overtook a batch, the entries of that batch would seem to be missing.
        var isBulk: Bool {
            switch self {
            case .batch, .indirectBatch, .comparison: true
            default: false
            }
        }
    }

}

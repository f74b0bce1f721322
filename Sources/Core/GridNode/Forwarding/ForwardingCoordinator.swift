import GridCollections
import GridDeterminism
import GridIdentity
import GridLink
import GridPlacement
import GridReplication
import GridStore
import GridVersioning
import GridWire

/// Has the primary of a slot execute the changes and reads that travel outside of a batch, which gives each key one order.
///
///     user or peer ──► RequestForwarder ──► another member
///                           │ this node executes
///                           ▼
///                      ForwardedRequestExecutor ◄──► ReplicaQuery, unless the node can trust its copy
///                           │
///                           ├──► WriteConfirmer, for `quorum` and `all`
///                           ▼
///                      back-pressure ──► answer
struct ForwardingCoordinator: ~Copyable {
    /// What a request to a peer was for.
    enum Question: Sendable {
        case forwarded(RequestForwarder.Key)
        case queryRequest(ReplicaQuery.Key, node: UInt16, index: Int)
        case screening(ReplicaQuery.Key, node: UInt16, position: Int)
        case confirmation(WriteConfirmer.Key, node: UInt16, index: Int)
        case recall(WriteConfirmer.Key)
    }

    private typealias Paced = (forwarded: ForwardedRequest, answer: ForwardedAnswer)

    private let replica: Replica
    private let configuration: DataPlaneConfiguration
    private var forwarder: RequestForwarder
    private let executor: ForwardedRequestExecutor
    private var poll: ReplicaQuery
    private var confirmer: WriteConfirmer
    private var lockWaits: LockWaits
    private var divided = DividedRequests()
    private var paced = Timetable<Paced>()
    /// Reads of users that the primary has not answered.
    private var degradedReads: [DegradedRead] = []

    init(replica: Replica, plane: Int, configuration: DataPlaneConfiguration) {
        lockWaits = LockWaits(for: replica.locks, plane: plane, interval: configuration.probeDelay)
        self.replica = replica
        self.configuration = configuration
        forwarder = RequestForwarder(replica: replica, configuration: configuration)
        executor = ForwardedRequestExecutor(replica: replica, writeTimeout: configuration.writeTimeout)
        poll = ReplicaQuery(replica: replica, configuration: configuration)
        confirmer = WriteConfirmer(replica: replica, configuration: configuration)
    }

    /// How many requests are under way.
    var count: Int {
        @inline(__always) get {
            forwarder.count + poll.count + confirmer.count + lockWaits.count + paced.count
        }
    }

    var nextDeadline: Instant {
        // The getter is mutating because a nonmutating one would copy each component.
        mutating get {
            min(
                min(forwarder.nextDeadline, poll.nextDeadline),
                min(confirmer.nextDeadline, min(lockWaits.nextDeadline, paced.next)))
        }
    }

    /// Returns a read that the primary has not answered, and that the ``ReadCoordinator`` must now send to the owners.
    mutating func takeDegradedRead() -> DegradedRead? { degradedReads.popLast() }

    // MARK: Events

    /// Begins a user's request; its answer is a ``CompletedOperation``.
    mutating func begin(_ forwarded: consuming ForwardedRequest, over rpc: inout PeerRPC, at now: Moment)
        throws(OperationFailure)
    {
        var forwarded = forwarded
        if forwarded.operation.labelling == .leasing || forwarded.operation.usesCollections,
            forwarded.hasSlot(where: { !replica.owns($0) })
        {
            forwarded.options.awaitsChange = forwarded.operation.keys.contains {
                replica.waits.isAwaited($0.span)
            }
        }
        let ownership = replica.ownership
        guard ownership.localIndex != nil, ownership.table.ownerCount > 0 else { throw .notReady }
        try check(forwarded.operation, under: ownership)
        if forwarded.operation.usesCollections { replica.collections.noteUse() }
        guard case .update(let update) = forwarded.operation, update.isBlind, update.labelling == .none,
            isImmediate(forwarded, ownership, over: rpc, at: now)
        else {
            return proceed(.route(forwarded), over: &rpc, at: now)
        }
        let directWrite = replica.directWrites.begin()
        defer { replica.directWrites.end(directWrite) }
        let write = try replica.accept(update, at: now.wall)
        replica.recentWrites.noteUnordered(in: forwarded.slot, at: now.wall)
        let key = update.key
        try replica.replicate(write, key: key.span, to: write.owners, waking: &rpc.effects.wokenOutboxes)
        proceed(
            .pace(forwarded, .decided(.updated(UpdateResult(version: write.version)))), over: &rpc, at: now)
    }

    /// Begins a request that a peer has forwarded, or fails it with `overload` if that is set.
    mutating func serveForwardedRequest(
        _ message: PeerMessage, _ reader: inout WireReader, tracedBy trace: TraceContext?,
        unless overload: OperationFailure?, over rpc: inout PeerRPC, at now: Moment
    ) throws(WireError) {
        let (kind, header, link) = (message.kind, message.header, message.link)
        let sent: ForwardedMessage
        do throws(WireError) {
            sent = try reader.readForwardedMessage()
        } catch {
            // A newer release may send operations, conditions and edits that this node does not know.
            guard case .invalidValue = error else { throw error }
            return rpc.decline(kind: kind, header, on: link, at: now)
        }
        if let trace {
            rpc.effects.report(trace, TracedRequest.Kind(sent.operation), from: rpc.links.peer(of: link))
        }
        if sent.options.wantsInvalidation, let holder = rpc.outbox(behind: link, in: replica.ownership) {
            for key in sent.operation.keys { replica.willBeCopied(key.span, by: holder) }
        }
        if sent.options.awaitsChange, let holder = rpc.outbox(behind: link, in: replica.ownership) {
            for key in sent.operation.keys {
                replica.copyHolders.addWaiter(holder, for: NearCache.hash(of: key.span), at: now.wall)
            }
        }
        // The timeout is a little shorter than the sender's, so that the sender still learns which owners were silent.
        let forwarded = ForwardedRequest(
            sent.operation, sent.concern,
            for: .peer(link, request: header.request),
            options: sent.options, tracedBy: trace,
            timeout: min(sent.timeout, configuration.writeTimeout) * 9 / 10, at: now.instant)
        let refusal =
            overload ?? (message.isClockAcceptable || !sent.operation.isUpdate ? nil : .clockTooFarAhead)
        let step: ForwardingStep
        if let refusal = refusal ?? forwarded.operation.keys.lazy.compactMap(Replica.problem).first {
            step = .answer(forwarded, .decided(.failed(refusal)))
        } else if replica.ownership.ordering.ownerCount == 0 || replica.ownership.localIndex == nil {
            step = .answer(forwarded, .notPrimary)
        } else if sent.operation.isPlainRead, isGivenUp(readWithDeadline: sent.options.deadline, at: now.wall)
        {
            step = .answer(forwarded, .again)
        } else {
            step = .route(forwarded)
        }
        proceed(step, over: &rpc, at: now)
    }

    /// Answers a peer's ``ReplicaQueryRequest``.
    func serveReplicaQuery(
        _ message: PeerMessage, _ reader: inout WireReader, over rpc: inout PeerRPC, at now: Moment
    ) throws(WireError) {
        let queryRequest = try reader.readReplicaQueryRequest()
        let queryResponse = ReplicaQueryResponse.answering(
            queryRequest, of: rpc.links.peer(of: message.link), by: replica, at: now)
        replica.locks.takeWoken(into: &rpc.effects.wokenWaiters)
        guard message.header.request != 0 else { return }
        rpc.reply(kind: DataKind.replicaQueryResponse, to: message.header.request, on: message.link, at: now)
        {
            $0.write(queryResponse)
        }
    }

    /// Reads a peer's answer to a question; returns `false` when its kind does not fit the question.
    mutating func receive(
        kind: UInt8, _ reader: inout WireReader, _ header: DataHeader, to question: Question,
        over rpc: inout PeerRPC, at now: Moment
    ) throws(WireError) -> Bool {
        let step: ForwardingStep?
        switch (question, kind) {
        case (.forwarded(let key), DataKind.forwardedAnswer):
            step = forwarder.receive(
                try reader.readForwardedAnswer(), clock: header.clock, for: key, over: &rpc, at: now)
        case (.queryRequest(let key, let node, let index), DataKind.replicaQueryResponse):
            step = poll.receive(
                try reader.readReplicaQueryResponse(), from: node, about: index, for: key, over: &rpc, at: now
            )
        case (.screening(let key, let node, let position), DataKind.sharedPollAnswer):
            let holdings = [UInt8](copying: try reader.readBytes(reader.remainingByteCount))
            step = poll.receive(
                holdings: holdings, from: node, position: position, for: key, over: &rpc, at: now)
        case (.confirmation(let key, let node, let index), DataKind.replicated):
            let receipt = ReplicationReceipt(rawValue: try reader.readUInt8()) ?? .refusedEntries
            let isOwner = try reader.readOwnerMark() || replica.isAheadOfPeers
            let (_, missing) = (try reader.readPause(), try reader.readRefusedDeltas())
            step = confirmer.receive(
                receipt, isOwner: isOwner, missing: missing.first, from: node, about: index, for: key,
                over: &rpc, at: now)
        case (.recall(let key), DataKind.recallAnswer):
            step = confirmer.endRecall(for: key, over: &rpc)
        case (.forwarded, _), (.queryRequest, _), (.screening, _), (.confirmation, _), (.recall, _):
            return false
        }
        proceed(step, over: &rpc, at: now)
        return true
    }

    /// Takes over a request that was sent in a batch; returns the key under which its answer is expected.
    mutating func adopt(
        _ forwarded: consuming ForwardedRequest, sentTo node: UInt16, in ownership: Ownership,
        _ dispatch: RequestForwarder.Dispatch, over rpc: inout PeerRPC, at now: Moment
    ) -> PeerRequest.Key {
        forwarder.adopt(forwarded, sentTo: node, in: ownership, dispatch, over: &rpc, at: now)
    }

    /// Takes the answer to an adopted request from its batch's reply; `isMerged` if the new entry has been stored already.
    mutating func receive(
        _ answer: ForwardedAnswer, isMerged: Bool = false, clock: HybridTimestamp,
        to request: PeerRequest.Key,
        over rpc: inout PeerRPC,
        at now: Moment
    ) {
        guard case .forwarding(.forwarded(let key)) = rpc.take(request)?.purpose else { return }
        proceed(
            forwarder.receive(answer, isMerged: isMerged, clock: clock, for: key, over: &rpc, at: now),
            over: &rpc, at: now)
    }

    /// Drops an adopted request, unless it has been sent elsewhere or answered meanwhile; returns whether it did.
    mutating func withdraw(_ request: PeerRequest.Key, over rpc: inout PeerRPC) -> Bool {
        guard case .forwarding(.forwarded(let key)) = rpc[request]?.purpose, forwarder.withdraw(key) else {
            return false
        }
        rpc.take(request)
        return true
    }

    /// Handles a question that will get no answer; `wasSent` tells whether the peer may have acted on it nonetheless.
    mutating func fail(_ question: Question, wasSent: Bool, over rpc: inout PeerRPC, at now: Moment) {
        let step =
            switch question {
            case .forwarded(let key):
                forwarder.fail(key, wasSent: wasSent, at: now)
            case .queryRequest(let key, let node, let index), .screening(let key, let node, let index):
                poll.receive(nil, from: node, about: index, for: key, over: &rpc, at: now)
            case .confirmation(let key, let node, let index):
                confirmer.receive(nil, from: node, about: index, for: key, over: &rpc, at: now)
            case .recall(let key):
                confirmer.endRecall(for: key, over: &rpc)
            }
        proceed(step, over: &rpc, at: now)
    }

    /// Gives a request that waits for a key lock its turn.
    mutating func resume(_ waiter: LockWaiter, over rpc: inout PeerRPC, at now: Moment) {
        guard let forwarded = lockWaits.beginTurn(of: waiter) else { return }
        proceed(.route(forwarded), over: &rpc, at: now)
        lockWaits.endTurn(of: waiter, at: now.instant)
        replica.locks.takeWoken(into: &rpc.effects.wokenWaiters)
    }

    mutating func reachedDeadline(over rpc: inout PeerRPC, at now: Moment) {
        while let waiter = lockWaits.takeDue(at: now.instant) { resume(waiter, over: &rpc, at: now) }
        while let (forwarded, answer) = paced.takeDue(at: now.instant) {
            finish(forwarded, answer, isDecidedHere: true, over: &rpc, at: now)
        }
        var step: ForwardingStep?
        while forwarder.takeDue(into: &step, over: &rpc, at: now)
            || poll.takeDue(into: &step, over: &rpc, at: now)
            || confirmer.takeDue(into: &step, over: &rpc, at: now)
        {
            proceed(step.take(), over: &rpc, at: now)
        }
    }

    // MARK: Steps

    /// Takes a request from step to step until it has to wait; the loop ends because every retry waits first.
    private mutating func proceed(_ first: consuming ForwardingStep?, over rpc: inout PeerRPC, at now: Moment)
    {
        var next = first
        while let step = next.take() {
            switch consume step {
            case .route(let forwarded, let rival):
                next = forwarder.route(forwarded, rival: rival, over: &rpc, at: now)
            case .divide(let forwarded):
                for share in divided.begin(forwarded) { proceed(.route(share), over: &rpc, at: now) }
            case .decide(let forwarded, let ownership, let findings):
                next = decide(forwarded, under: ownership, after: findings, over: &rpc, at: now)
            case .fetchCopies(let forwarded, let answer, let source):
                next = poll.begin(
                    forwarded, because: .copying(answer), under: replica.ownership, source: source,
                    over: &rpc, at: now)
            case .retry(let forwarded, let answer):
                next = forwarder.retry(forwarded, after: answer, over: &rpc, at: now)
            case .join(let forwarded, let answer):
                finish(forwarded, .decided(answer), isDecidedHere: true, over: &rpc, at: now)
            case .pace(let forwarded, let answer):
                pace(forwarded, answer, over: &rpc, at: now)
            case .answer(let forwarded, var answer):
                if forwarded.history.mayHaveWritten { answer = forwarder.doubtful(answer, to: forwarded) }
                finish(forwarded, answer, isDecidedHere: false, over: &rpc, at: now)
            }
        }
    }

    private mutating func decide(
        _ forwarded: ForwardedRequest, under ownership: Ownership, after findings: ReplicaQuery.Findings?,
        over rpc: inout PeerRPC, at now: Moment
    ) -> ForwardingStep? {
        if findings == nil,
            let byteCount = RequestPostponement.byteCount(of: forwarded, at: replica, rpc.links, now.wall)
        {
            return .answer(forwarded, .postponed(byteCount: byteCount))
        }
        let directWrite = replica.directWrites.begin()
        defer {
            replica.directWrites.end(directWrite)
            replica.locks.takeWoken(into: &rpc.effects.wokenWaiters)
        }
        do throws(OperationFailure) {
            switch try executor.execute(forwarded, after: findings, at: now) {
            case .made(let applied):
                poll.releaseFormerLocks(of: forwarded, over: &rpc, at: now)
                return try spread(applied, of: forwarded, after: findings, over: &rpc, at: now)
            case .read(.unsettled) where isMissFinal(of: forwarded, after: findings):
                return .pace(forwarded, .read(nil, marks: []))
            case .read(let answer):
                return .pace(forwarded, answer)
            case .needs(let reason):
                let isPrimary = !forwarded.hasSlot { !ownership.isPrimary(of: $0) }
                guard isPrimary || ownership.owns(forwarded.slot) && !forwarded.hasSeveralSlots else {
                    return .retry(forwarded, after: .notPrimary)
                }
                if isPrimary, reason == .takeover, forwarded.operation.access == .read,
                    !replica.primaryState.upToDate.contains(forwarded.slot)
                {
                    replica.primaryState.noteDelayedRead(at: now.instant)
                }
                return poll.begin(
                    forwarded, because: isPrimary ? reason : .standIn, under: ownership, over: &rpc, at: now)
            case .refused(let answer):
                return .retry(forwarded, after: answer)
            case .locked:
                var forwarded = forwarded
                guard forwarder.keepsWaitingForLock(&forwarded, at: now) else {
                    return .answer(forwarded, .decided(SlotTransaction.busyAnswer))
                }
                lockWaits.add(forwarded, isLockedElsewhere: findings?.isKeyLocked == true, at: now.instant)
                return nil
            }
        } catch {
            return .answer(forwarded, .decided(.failed(error)))
        }
    }

    /// Whether the primary reports a miss in a slot that it has not synced, instead of leaving the read to the other members.
    ///
    /// It does once a change may have been evicted. The others may still hold the value before it, and a read knows no ``Vetoes``.
    private func isMissFinal(of forwarded: ForwardedRequest, after findings: ReplicaQuery.Findings?) -> Bool {
        guard forwarded.options.nearFloor == nil else { return false }
        let (vetoes, slot) = (Vetoes(replica: replica), forwarded.slot)
        return findings?.hasVetoedCopy == true || vetoes.stamp(in: slot) != 0
            || vetoes.veto(ofKey: forwarded.operation.key, in: slot, asksOwnersOnly: false) != 0
    }

    /// Replicates the writes that this node has just executed.
    private mutating func spread(
        _ applied: ForwardedRequestExecutor.Applied, of forwarded: ForwardedRequest,
        after findings: ReplicaQuery.Findings?,
        over rpc: inout PeerRPC, at now: Moment
    ) throws(OperationFailure) -> ForwardingStep? {
        var unconfirmed: [ForwardedRequestExecutor.DecidedWrite] = []
        for made in applied.writes {
            for holder in findings?.holders ?? [] where holder.key == made.key {
                guard let outbox = findings?.ownership.outboxes[Int(holder.node)] else { continue }
                rpc.effects.wake(
                    outbox,
                    after: outbox.enqueue(
                        made.key.span, in: made.write.slot, version: made.write.version,
                        delta: made.write.delta))
            }
            if made.write.needsConfirmation(for: forwarded.concern)
                || !WriteConfirmer.copyHolders(toRecallFor: forwarded.concern, at: replica, now: now.instant)
                    .isEmpty
            {
                unconfirmed.append(made)
            } else {
                try replica.replicate(
                    made.write, key: made.key.span, to: made.write.owners, waking: &rpc.effects.wokenOutboxes)
            }
        }
        let copies =
            forwarded.options.wantsCopies && !forwarded.isForUser
            ? executor.copies(of: applied, for: forwarded) : []
        let answer = ForwardedAnswer.decided(applied.answer, copies: copies)
        guard !unconfirmed.isEmpty else { return .pace(forwarded, answer) }
        return confirmer.begin(forwarded, unconfirmed, answer: answer, over: &rpc, at: now)
    }

    /// Answers at once, or after a while if it was a write and one of its owners is far behind.
    private mutating func pace(
        _ forwarded: ForwardedRequest, _ answer: ForwardedAnswer, over rpc: inout PeerRPC, at now: Moment
    ) {
        let pressure =
            replica.backPressure.isPossible(at: now.wall) && forwarded.operation.isUpdate
            ? forwarded.slots.map { replica.backPressure.percentage(in: $0, replica.ownership, at: now.wall) }
                .max() ?? 0 : 0
        guard pressure > 0 else {
            return finish(forwarded, answer, isDecidedHere: true, over: &rpc, at: now)
        }
        replica.counters.count(.writeSlowed)
        let pause = min(configuration.maximumWritePause, configuration.writeTimeout) * pressure / 100
        paced.add((forwarded, answer), at: min(now.instant + pause, forwarded.endsAt))
    }

    private mutating func finish(
        _ forwarded: ForwardedRequest, _ answer: ForwardedAnswer, isDecidedHere: Bool,
        over rpc: inout PeerRPC, at now: Moment
    ) {
        forwarder.forget(forwarded.history, over: &rpc)
        for (key, version) in forwarded.borrowed { replica.store.evict(key.span, upTo: version) }
        switch forwarded.client {
        case .user(let id):
            if case .postponed(let byteCount) = answer {
                if forwarded.jointTransaction != nil,
                    byteCount > RequestPostponement.jointByteCount(at: replica)
                {
                    return rpc.complete(id, with: .failed(.notReady))
                }
                return rpc.postpone(id, as: forwarded.size.postponed(byteCount: byteCount))
            }
            let told = AnswerAdoption(replica: replica).adopt(
                answer, of: forwarded, isDecidedHere: isDecidedHere, at: now.wall)
            guard let told, !DegradedRead.follows(answer, to: forwarded, at: replica, now) else {
                if case .read = forwarded.operation {
                    return degradedReads.append(DegradedRead(forwarded, after: answer))
                }
                preconditionFailure("the change of a user ended with \(answer)")
            }
            guard let companions = forwarded.companions else {
                return rpc.complete(id, with: forwarded.division.map { divided.end($0, with: told) } ?? told)
            }
            let next = companions.complete(id, with: told, configuration, over: &rpc, at: now.instant)
            proceed(next.map { .route($0) }, over: &rpc, at: now)
        case .divided(let key, let index):
            var told = AnswerAdoption(replica: replica).adopt(
                answer, of: forwarded, isDecidedHere: isDecidedHere, at: now.wall)
            if told == nil, forwarded.history.mayHaveWritten { told = .failed(.interrupted(writes: true)) }
            proceed(divided.receive(told, forShare: index, of: key), over: &rpc, at: now)
        case .peer(let link, let request):
            rpc.reply(kind: DataKind.forwardedAnswer, to: request, on: link, at: now) { $0.write(answer) }
        }
    }

    // MARK: Admission

    /// Whether the sender of a read no longer waits for the answer.
    ///
    /// If this node's stamps are ahead instead, the deadline of the retry follows them. It cannot follow a jump of the wall clock
    /// that the stamps ignore, so the wall clock alone does not decide.
    private func isGivenUp(readWithDeadline deadline: HybridTimestamp, at wall: WallTime) -> Bool {
        let end = deadline.wall + configuration.readTimeout
        return wall > end && replica.clock.stamp(at: wall).wall > end
    }

    /// Throws unless keys and values are within their limits, and a transaction either runs here or fits into one message.
    private func check(_ operation: KeyOperation, under ownership: Ownership) throws(OperationFailure) {
        switch operation {
        case .read(let key, _):
            try replica.check(key: key)
        case .update(let update):
            try replica.check(key: update.key)
            if case .store(let value) = update.value {
                try replica.check(valueByteCount: value.count, forKey: update.key)
            }
            if case .edit(.operate(let operand, _)) = update.value {
                try replica.check(valueByteCount: operand.count, forKey: update.key)
            }
        case .transaction(let transaction):
            for key in transaction.keys { try replica.check(key: key) }
            guard !transaction.isJoint, !replica.decidesTogether(transaction.slots, under: ownership) else {
                return
            }
            // The caller combined these slots under an ownership that has just been replaced.
            guard transaction.slots.count == 1 else { throw .notReady }
            let maximum = 2 * replica.store.configuration.maximumValueByteCount
            guard transaction.byteCount <= maximum else {
                throw .valueTooLarge(byteCount: transaction.byteCount, maximum: maximum)
            }
        }
    }

    /// Whether this node stamps a blind write itself, as it does for the concern `local` unless a full outbox
    /// would lose the write.
    private func isImmediate(
        _ forwarded: ForwardedRequest, _ ownership: Ownership, over rpc: borrowing PeerRPC, at now: Moment
    ) -> Bool {
        guard forwarded.concern == .local else {
            return PlantedDefect.unorderedWrite.isPlanted && forwarded.concern == .one
                && ownership.owns(forwarded.slot)
        }
        // A leaving node replicates to the next owners, and the present primary, which answers its reads, may be none of them.
        guard ownership.ordering === ownership.table else { return false }
        guard !ownership.owns(forwarded.slot) else { return true }
        // A guest (weight 0) stamps nothing, because the other members never wait for a guest's writes.
        guard !ownership.isGuest else { return false }
        for case let outbox? in ownership.table.owners(of: forwarded.slot).map({ ownership.outboxes[Int($0)] }
        )
        where !outbox.canCarry(byteCount: forwarded.operation.byteCount) {
            // The full outbox of an unreachable or silent owner does not count, because waiting would not drain it.
            if rpc.mayAnswer(outbox.address, at: now) { return false }
        }
        return true
    }
}

import GridCollections
import GridDeterminism
import GridIdentity
import GridLink
import GridPlacement
import GridReplication
import GridStore
import GridVersioning
import GridWire

/// Puts the changes of each key into one order: that in which the primary of its slot decides them.
///
///     user or peer ──► OrderForwarder ──► another member
///                           │ this node decides
///                           ▼
///                      OrderExecutor  ◄──► WitnessPoll       unless it is sure of its copy
///                           │
///                           ├──► WriteConfirmer             for `quorum` and `all`
///                           ▼
///                      back-pressure ──► answer
struct WriteCoordinator: ~Copyable {
    /// What a request to a peer was for.
    enum Question: Sendable {
        case order(OrderForwarder.Key)
        case inquiry(WitnessPoll.Key, node: UInt16, index: Int)
        case confirmation(WriteConfirmer.Key, node: UInt16, index: Int)
        case recall(WriteConfirmer.Key)
    }

    private typealias Paced = (order: Order, answer: OrderAnswer)

    private let replica: Replica
    private let configuration: DataPlaneConfiguration
    private var forwarder: OrderForwarder
    private let executor: OrderExecutor
    private var poll: WitnessPoll
    private var confirmer: WriteConfirmer
    private var lockWaits: LockWaits
    private var paced = Timetable<Paced>()
    /// Reads of users that the primary has not answered.
    private var degradedReads: [Order] = []

    init(replica: Replica, plane: Int, configuration: DataPlaneConfiguration) {
        lockWaits = LockWaits(for: replica.locks, plane: plane, interval: configuration.probeDelay)
        self.replica = replica
        self.configuration = configuration
        forwarder = OrderForwarder(replica: replica, configuration: configuration)
        executor = OrderExecutor(replica: replica, writeTimeout: configuration.writeTimeout)
        poll = WitnessPoll(replica: replica, configuration: configuration)
        confirmer = WriteConfirmer(replica: replica, configuration: configuration)
    }

    /// How many orders are under way.
    var count: Int {
        @inline(__always) get {
            forwarder.count + poll.count + confirmer.count + lockWaits.count + paced.count
        }
    }

    var nextDeadline: Instant {
        // Mutating, or each component would be copied to lend it.
        mutating get {
            min(
                min(forwarder.nextDeadline, poll.nextDeadline),
                min(confirmer.nextDeadline, min(lockWaits.nextDeadline, paced.next)))
        }
    }

    /// Returns a read that any owner has to answer now.
    mutating func takeDegradedRead() -> Order? { degradedReads.popLast() }

    // MARK: Events

    /// Begins an order of a user; its answer is a ``CompletedOperation``.
    mutating func begin(_ order: consuming Order, over rpc: inout PeerRPC, at now: Moment)
        throws(OperationFailure)
    {
        var order = order
        if !order.decision.isPlainRead {
            order.terms.wantsNews =
                replica.changeWatch.isWatching && !order.decision.isBlind && !replica.owns(order.slot)
        }
        if order.decision.labelling == .leasing || order.decision.needsCollections, !replica.owns(order.slot)
        {
            order.terms.awaitsChange = replica.waits.isAwaited(order.decision.key.span)
        }
        let ownership = replica.ownership
        guard ownership.localIndex != nil, ownership.table.ownerCount > 0 else { throw .notReady }
        try check(order.decision, under: ownership)
        if order.decision.needsCollections {
            if let refusal = replica.collections.refusal { throw refusal }
            replica.collections.noteUse()
        }
        guard case .update(let update) = order.decision, update.isBlind, update.labelling == .none,
            isImmediate(order, ownership, over: rpc, at: now)
        else {
            return proceed(.route(order), over: &rpc, at: now)
        }
        let directWrite = replica.directWrites.begin()
        defer { replica.directWrites.end(directWrite) }
        let write = try replica.accept(update, at: now.wall)
        replica.recentWrites.noteUnordered(at: now.wall)
        let key = update.key
        try replica.replicate(write, key: key.span, to: write.owners, waking: &rpc.effects.wokenOutboxes)
        proceed(.pace(order, .decided(.updated(UpdateResult(version: write.version)))), over: &rpc, at: now)
    }

    /// Begins an order of a peer, unless there is an `overload`.
    mutating func serveOrder(
        _ message: PeerMessage, _ reader: inout WireReader, tracedBy trace: TraceContext?,
        unless overload: OperationFailure?, over rpc: inout PeerRPC, at now: Moment
    ) throws(WireError) {
        let (kind, header, link) = (message.kind, message.header, message.link)
        let sent: OrderMessage
        do throws(WireError) {
            sent =
                kind == DataKind.order
                ? try reader.readOrderMessage()
                : try reader.readLegacyOrderMessage(kind: kind, timeout: configuration.writeTimeout)
        } catch {
            // A newer version may have further decisions, conditions and edits.
            guard kind == DataKind.order, case .invalidValue = error else { throw error }
            return rpc.decline(kind: kind, header, on: link, at: now)
        }
        if let trace, kind == DataKind.order {
            rpc.effects.report(trace, TracedRequest.Kind(sent.decision), from: rpc.links.peer(of: link))
        }
        if sent.terms.wantsNews, let holder = rpc.outbox(behind: link, in: replica.ownership) {
            for key in sent.decision.keys { replica.willBeCopied(key.span, by: holder) }
        }
        if sent.terms.awaitsChange, let holder = rpc.outbox(behind: link, in: replica.ownership) {
            replica.copyHolders.addWaiter(
                holder, for: HotCache.hash(of: sent.decision.key.span), at: now.wall)
        }
        // A little less than the sender waits, so that it hears which owners were silent.
        let order = Order(
            sent.decision, sent.concern,
            for: .peer(link, request: header.request, OrderDialect(kind: kind)),
            terms: sent.terms, tracedBy: trace,
            timeout: min(sent.timeout, configuration.writeTimeout) * 9 / 10, at: now.instant)
        let refusal =
            overload ?? (message.isClockAcceptable || !sent.decision.isUpdate ? nil : .clockTooFarAhead)
        let step: OrderStep
        if let refusal = refusal ?? order.decision.keys.lazy.compactMap(Replica.problem).first {
            step = .answer(order, .decided(.failed(refusal)))
        } else if replica.ownership.ordering.ownerCount == 0 || replica.ownership.localIndex == nil {
            step = .answer(order, .notPrimary)
        } else if sent.decision.isPlainRead, now.wall > sent.terms.deadline.wall + configuration.readTimeout {
            // The sender has given it up. If this node's clock is wrong instead, the next attempt goes by that clock.
            step = .answer(order, .again)
        } else {
            step = .route(order)
        }
        proceed(step, over: &rpc, at: now)
    }

    /// Tells a member that is about to decide what this node knows of a key.
    func serveInquiry(
        _ message: PeerMessage, _ reader: inout WireReader, over rpc: inout PeerRPC, at now: Moment
    ) throws(WireError) {
        let inquiry = try reader.readInquiry()
        let testimony = Testimony.answering(
            inquiry, of: rpc.links.peer(of: message.link), by: replica, at: now)
        replica.locks.takeWoken(into: &rpc.effects.wokenWaiters)
        guard message.header.request != 0 else { return }
        rpc.reply(kind: DataKind.testimony, to: message.header.request, on: message.link, at: now) {
            $0.write(testimony)
        }
    }

    /// Reads the answer to a question; returns `false` when it is of a kind that does not answer it.
    mutating func receive(
        kind: UInt8, _ reader: inout WireReader, _ header: DataHeader, to question: Question,
        over rpc: inout PeerRPC, at now: Moment
    ) throws(WireError) -> Bool {
        let step: OrderStep?
        switch (question, kind) {
        case (.order(let key), DataKind.orderAnswer):
            step = forwarder.receive(
                try reader.readOrderAnswer(), clock: header.clock, for: key, over: &rpc, at: now)
        case (.order(let key), DataKind.updateAnswer):
            step = forwarder.receive(
                try reader.readLegacyOrderAnswer(), clock: header.clock, for: key, over: &rpc, at: now)
        case (.inquiry(let key, let node, let index), DataKind.testimony):
            step = poll.receive(
                try reader.readTestimony(), from: node, about: index, for: key, over: &rpc, at: now)
        case (.inquiry(let key, let node, let index), DataKind.readAnswer):
            step = poll.receive(
                try reader.readLegacyTestimony(), from: node, about: index, for: key, over: &rpc, at: now)
        case (.confirmation(let key, let node, let index), DataKind.replicated):
            let receipt = ReplicationReceipt(rawValue: try reader.readUInt8()) ?? .refusedEntries
            let isOwner = try reader.readOwnerMark() || replica.isLeaving
            let (_, missing) = (try reader.readPause(), try reader.readRefusedDeltas())
            step = confirmer.receive(
                receipt, isOwner: isOwner, missing: missing.first, from: node, about: index, for: key,
                over: &rpc, at: now)
        case (.recall(let key), DataKind.recallAnswer):
            step = confirmer.endRecall(for: key, over: &rpc)
        case (.order, _), (.inquiry, _), (.confirmation, _), (.recall, _):
            return false
        }
        proceed(step, over: &rpc, at: now)
        return true
    }

    /// Takes over an order that was sent in a request batch; returns the request under which its answer is expected.
    mutating func adopt(
        _ order: consuming Order, sentTo node: UInt16, in ownership: Ownership,
        _ dispatch: OrderForwarder.Dispatch, over rpc: inout PeerRPC, at now: Moment
    ) -> PeerRequest.Key {
        forwarder.adopt(order, sentTo: node, in: ownership, dispatch, over: &rpc, at: now)
    }

    /// The answer to such an order has come with its request batch; the new entry `isMerged` already if it came along.
    mutating func receive(
        _ answer: OrderAnswer, isMerged: Bool = false, clock: HybridTimestamp, to request: PeerRequest.Key,
        over rpc: inout PeerRPC,
        at now: Moment
    ) {
        guard case .write(.order(let key)) = rpc.take(request)?.purpose else { return }
        proceed(
            forwarder.receive(answer, isMerged: isMerged, clock: clock, for: key, over: &rpc, at: now),
            over: &rpc, at: now)
    }

    /// Forgets such an order, unless it has been sent elsewhere or answered meanwhile; returns whether it did.
    mutating func withdraw(_ request: PeerRequest.Key, over rpc: inout PeerRPC) -> Bool {
        guard case .write(.order(let key)) = rpc[request]?.purpose, forwarder.withdraw(key) else {
            return false
        }
        rpc.take(request)
        return true
    }

    /// A question will not be answered; `wasSent` tells whether it may have been acted on all the same.
    mutating func fail(_ question: Question, wasSent: Bool, over rpc: inout PeerRPC, at now: Moment) {
        let step =
            switch question {
            case .order(let key):
                forwarder.fail(key, wasSent: wasSent, at: now)
            case .inquiry(let key, let node, let index):
                poll.receive(nil, from: node, about: index, for: key, over: &rpc, at: now)
            case .confirmation(let key, let node, let index):
                confirmer.receive(nil, from: node, about: index, for: key, over: &rpc, at: now)
            case .recall(let key):
                confirmer.endRecall(for: key, over: &rpc)
            }
        proceed(step, over: &rpc, at: now)
    }

    /// Gives an order that waits for a lock its turn.
    mutating func resume(_ waiter: LockWaiter, over rpc: inout PeerRPC, at now: Moment) {
        guard let order = lockWaits.beginTurn(of: waiter) else { return }
        proceed(.route(order), over: &rpc, at: now)
        lockWaits.endTurn(of: waiter, at: now.instant)
        replica.locks.takeWoken(into: &rpc.effects.wokenWaiters)
    }

    mutating func reachedDeadline(over rpc: inout PeerRPC, at now: Moment) {
        while let waiter = lockWaits.takeDue(at: now.instant) { resume(waiter, over: &rpc, at: now) }
        while let (order, answer) = paced.takeDue(at: now.instant) {
            finish(order, answer, isDecidedHere: true, over: &rpc, at: now)
        }
        var step: OrderStep?
        while forwarder.takeDue(into: &step, over: &rpc, at: now)
            || poll.takeDue(into: &step, over: &rpc, at: now)
            || confirmer.takeDue(into: &step, over: &rpc, at: now)
        {
            proceed(step.take(), over: &rpc, at: now)
        }
    }

    // MARK: Steps

    /// Takes an order from step to step until it has to wait; whatever is tried again waits first, so this ends.
    private mutating func proceed(_ first: consuming OrderStep?, over rpc: inout PeerRPC, at now: Moment) {
        var next = first
        while let step = next.take() {
            switch consume step {
            case .route(let order, let rival):
                next = forwarder.route(order, rival: rival, over: &rpc, at: now)
            case .decide(let order, let findings):
                next = decide(order, after: findings, over: &rpc, at: now)
            case .fetchCopies(let order, let answer, let source):
                next = poll.begin(order, because: .copying(answer), source: source, over: &rpc, at: now)
            case .retry(let order, let answer):
                next = forwarder.retry(order, after: answer, over: &rpc, at: now)
            case .pace(let order, let answer):
                pace(order, answer, over: &rpc, at: now)
            case .answer(let order, var answer):
                if order.history.mayHaveWritten { answer = forwarder.doubtful(answer, to: order) }
                finish(order, answer, isDecidedHere: false, over: &rpc, at: now)
            }
        }
    }

    private mutating func decide(
        _ order: Order, after findings: WitnessPoll.Findings?, over rpc: inout PeerRPC, at now: Moment
    ) -> OrderStep? {
        let directWrite = replica.directWrites.begin()
        defer {
            replica.directWrites.end(directWrite)
            replica.locks.takeWoken(into: &rpc.effects.wokenWaiters)
        }
        do throws(OperationFailure) {
            switch try executor.execute(order, after: findings, at: now) {
            case .made(let applied):
                poll.releaseFormerLocks(of: order, over: &rpc, at: now)
                return try spread(applied, of: order, after: findings, over: &rpc, at: now)
            case .read(let answer):
                return .pace(order, answer)
            case .needs(let reason):
                let isPrimary = replica.ownership.isPrimary(of: order.slot)
                // The slots may have been placed anew since the order was routed.
                guard isPrimary || replica.ownership.owns(order.slot) else {
                    return .retry(order, after: .notPrimary)
                }
                return poll.begin(order, because: isPrimary ? reason : .standIn, over: &rpc, at: now)
            case .refused(let answer):
                return .retry(order, after: answer)
            case .locked:
                lockWaits.add(order, at: now.instant)
                return nil
            }
        } catch {
            return .answer(order, .decided(.failed(error)))
        }
    }

    /// Replicates what was decided here.
    private mutating func spread(
        _ applied: OrderExecutor.Applied, of order: Order, after findings: WitnessPoll.Findings?,
        over rpc: inout PeerRPC, at now: Moment
    ) throws(OperationFailure) -> OrderStep? {
        var unconfirmed: [OrderExecutor.DecidedWrite] = []
        for made in applied.writes {
            for holder in findings?.holders ?? [] where holder.key == made.key {
                guard let outbox = findings?.ownership.outboxes[Int(holder.node)] else { continue }
                rpc.effects.wake(
                    outbox,
                    after: outbox.enqueue(
                        made.key.span, in: made.write.slot, version: made.write.version,
                        delta: made.write.delta))
            }
            if made.write.needsConfirmation(for: order.concern)
                || !replica.copyHolders(toRecallFor: order.concern, at: now.instant).isEmpty
            {
                unconfirmed.append(made)
            } else {
                try replica.replicate(
                    made.write, key: made.key.span, to: made.write.owners, waking: &rpc.effects.wokenOutboxes)
            }
        }
        let copies =
            order.terms.wantsCopies && !order.isForUser ? executor.copies(of: applied, for: order) : []
        let answer = OrderAnswer.decided(applied.answer, copies: copies)
        guard !unconfirmed.isEmpty else { return .pace(order, answer) }
        return confirmer.begin(order, unconfirmed, answer: answer, over: &rpc, at: now)
    }

    /// Answers at once, or after a while if it was a write and one of its owners is far behind.
    private mutating func pace(_ order: Order, _ answer: OrderAnswer, over rpc: inout PeerRPC, at now: Moment)
    {
        let pressure =
            order.decision.isUpdate
            ? replica.backPressure.percentage(in: order.slot, replica.ownership, at: now.wall) : 0
        guard pressure > 0 else {
            return finish(order, answer, isDecidedHere: true, over: &rpc, at: now)
        }
        replica.counters.count(.writeSlowed)
        let pause = min(configuration.maximumWritePause, configuration.writeTimeout) * pressure / 100
        paced.add((order, answer), at: min(now.instant + pause, order.endsAt))
    }

    private mutating func finish(
        _ order: Order, _ answer: OrderAnswer, isDecidedHere: Bool, over rpc: inout PeerRPC, at now: Moment
    ) {
        forwarder.forget(order.history, over: &rpc)
        for (key, version) in order.borrowed { replica.store.evict(key.span, upTo: version) }
        switch order.client {
        case .user(let id):
            var told = AnswerAdoption(replica: replica).adopt(
                answer, of: order, isDecidedHere: isDecidedHere, at: now.wall)
            if case .failed = told, order.decision.isPlainRead, now.instant < order.endsAt { told = nil }
            if order.decision.isPlainRead, case .read(let form, _, _, _) = answer, now.instant < order.endsAt,
                let written = replica.recentWrites.exactVersion(
                    ofKey: order.decision.key, at: replica, now.wall),
                form?.metadata.version ?? .least < written,
                // What the primary has stamped itself and lacks, it has evicted.
                written.origin != replica.ownership.primaryOrigin(of: order.slot)
            {
                told = nil
            }
            guard let told else {
                if case .read = order.decision { return degradedReads.append(order) }
                preconditionFailure("the change of a user ended with \(answer)")
            }
            rpc.complete(id, with: told)
        case .peer(let link, let request, let dialect):
            rpc.reply(kind: dialect.answerKind, to: request, on: link, at: now) {
                dialect.write(answer, into: &$0)
            }
        }
    }

    // MARK: Admission

    /// Requires that keys and values are within their limits, and that a transaction is decided here or fits into a message.
    private func check(_ decision: Decision, under ownership: Ownership) throws(OperationFailure) {
        switch decision {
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
            guard !replica.decidesTogether(transaction.slots, under: ownership) else { return }
            // Whoever asked has seen another ownership a moment ago.
            guard transaction.slots.count == 1 else { throw .notReady }
            let maximum = 2 * replica.store.configuration.maximumValueByteCount
            guard transaction.byteCount <= maximum else {
                throw .valueTooLarge(byteCount: transaction.byteCount, maximum: maximum)
            }
        }
    }

    /// Whether a blind write is stamped here at once: with the concern `local`, unless it would be lost for lack of room on its way.
    private func isImmediate(
        _ order: Order, _ ownership: Ownership, over rpc: borrowing PeerRPC, at now: Moment
    ) -> Bool {
        guard order.concern == .local else {
            return PlantedDefect.unorderedWrite.isPlanted && order.concern == .one
                && ownership.owns(order.slot)
        }
        // A leaving node replicates to the next owners, and the present primary, which answers its reads, may be none of them.
        guard ownership.ordering === ownership.table else { return false }
        guard !ownership.owns(order.slot) else { return true }
        // Nobody waits for what a guest may have accepted.
        guard !ownership.isGuest else { return false }
        for case let outbox? in ownership.table.owners(of: order.slot).map({ ownership.outboxes[Int($0)] })
        where !outbox.canCarry(byteCount: order.decision.byteCount) {
            // To wait for an owner that takes nothing would help nobody.
            if !rpc.isUnreachable(outbox.address, at: now), !rpc.isSilent(outbox.address, at: now) {
                return false
            }
        }
        return true
    }
}

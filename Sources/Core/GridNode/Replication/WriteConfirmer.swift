import GridCollections
import GridDeterminism
import GridIdentity
import GridLink
import GridPlacement
import GridReplication
import GridStore
import GridVersioning
import GridWire

/// Sends this node's writes directly to the other owners, and counts their copies for the concerns `quorum` and `all`.
///
/// An owner that does not confirm gets the write through its outbox. A *stranger*, which answers that it is not an owner, stores
/// the write but does not count, because a later quorum read would not ask it. It is asked again, under the new placement if
/// there is one. Refusing every request between different placements would be simpler, but would mostly refuse keys whose owners
/// have not changed.
///
/// With `all`, a read at any member must show the write. So the members that may keep near copies are asked to drop them (a
/// *recall*). One that does not answer soon does not fail the write, because its copies end with its lease.
struct WriteConfirmer: ~Copyable {
    typealias Key = GenerationalTable<Confirmation>.Key

    /// One write of a request.
    struct Part: Sendable {
        let key: [UInt8]
        var write: Replica.AcceptedWrite
        var copies: WriteOperation
        var requests: [PeerRequest.Key] = []
    }

    struct Confirmation: Sendable {
        let forwarded: ForwardedRequest
        /// The answer to send once enough copies are confirmed; `nil` after it is sent, while further owners are still awaited.
        var answer: ForwardedAnswer?
        var parts: [Part]
        /// This and `unfinishedCount` count parts as well as recalls.
        var unacknowledgedCount: Int
        var unfinishedCount: Int
        /// The ticket in ``Replica/directWrites``, which ends when every owner has confirmed the writes or has
        /// them in its outbox.
        let directWrite: UInt64

        /// Counts a part or a recall as done; returns the answer if it was the last one.
        mutating func acknowledge() -> ForwardingStep? {
            unacknowledgedCount -= 1
            return unacknowledgedCount == 0 ? answer.take().map { .pace(forwarded, $0) } : nil
        }
    }

    private enum Task: Sendable {
        case expire(Key)
        case askStrangers(Key, part: Int)

        var key: Key {
            switch self {
            case .expire(let key), .askStrangers(let key, _): key
            }
        }
    }

    private let replica: Replica
    private let configuration: DataPlaneConfiguration
    private var confirmations = GenerationalTable<Confirmation>()
    private var timetable = Timetable<Task>()

    init(replica: Replica, configuration: DataPlaneConfiguration) {
        self.replica = replica
        self.configuration = configuration
    }

    var count: Int { confirmations.count }

    var nextDeadline: Instant { timetable.next }

    /// - Precondition: there are writes.
    mutating func begin(
        _ forwarded: ForwardedRequest, _ writes: [ForwardedRequestExecutor.DecidedWrite],
        answer: ForwardedAnswer, over rpc: inout PeerRPC,
        at now: Moment
    ) -> ForwardingStep? {
        let parts = writes.map {
            Part(key: $0.key, write: $0.write, copies: WriteOperation($0.write, forwarded.concern))
        }
        let key = confirmations.insert(
            Confirmation(
                forwarded: forwarded, answer: answer, parts: parts, unacknowledgedCount: parts.count,
                unfinishedCount: parts.count,
                directWrite: replica.directWrites.begin()))
        timetable.add(.expire(key), at: forwarded.endsAt)
        recallCopies(of: parts, for: key, forwarded, over: &rpc, at: now)
        var step: ForwardingStep?
        for index in parts.indices {
            rpc.effects.wokenOutboxes += parts[index].write.wokenByInvalidation
            step =
                send(index, of: key, to: parts[index].copies.waitingNodes, over: &rpc, at: now)
                ?? step
        }
        return step
    }

    /// Takes an owner's answer; `receipt` is `nil` when it cannot answer, and `isOwner` is its own view of its ownership.
    mutating func receive(
        _ receipt: ReplicationReceipt?, isOwner: Bool = true, missing: RefusedDelta? = nil, from node: UInt16,
        about index: Int,
        for key: Key, over rpc: inout PeerRPC, at now: Moment
    ) -> ForwardingStep? {
        guard let (name, write) = confirmations.read(key, { ($0.parts[index].key, $0.parts[index].write) })
        else { return nil }
        if receipt == .lacksBase {
            // Resend with the earlier changes that the owner lacks, or with the whole collection, which needs no base.
            _ = confirmations.update(key) {
                $0.parts[index].write.delta = missing?.catchUp(after: write.delta)
            }
            return send(index, of: key, to: [node], over: &rpc, at: now)
        }
        if receipt?.isForNow ?? true {
            leaveToOutbox(write, key: name, nodes: [node], into: &rpc.effects)
        } else if let outbox = write.ownership.outboxes[Int(node)] {
            outbox.noteArrival(of: write.version, at: now.wall)
            if receipt != .merged { outbox.noteRefusal(of: write.version) }
        }
        if !isOwner {
            let isCurrent = write.ownership === replica.ownership
            if isCurrent { rpc.effects.dissenter = write.ownership.addresses[Int(node)] }
            timetable.add(
                .askStrangers(key, part: index),
                at: now.instant + (isCurrent ? configuration.hedgeDelay : .zero))
        }
        return advance(index, of: key, over: &rpc) { copies in
            receipt.map { copies.receive($0, from: node, isOwner: isOwner) } ?? copies.fail(node)
        }
    }

    /// Ends a recall, because the member has dropped its near copies or has not answered in time.
    mutating func endRecall(for key: Key, over rpc: inout PeerRPC) -> ForwardingStep? {
        var step: ForwardingStep?
        let isFinished = confirmations.update(key) { confirmation in
            step = confirmation.acknowledge()
            confirmation.unfinishedCount -= 1
            return confirmation.unfinishedCount == 0
        }
        if isFinished == true { finish(key, over: &rpc) }
        return step
    }

    /// Runs one task that is due; returns `false` when there is none.
    mutating func takeDue(into step: inout ForwardingStep?, over rpc: inout PeerRPC, at now: Moment) -> Bool {
        guard let task = timetable.takeDue(at: now.instant) else { return false }
        switch task {
        case .expire(let key): step = expire(key, over: &rpc)
        case .askStrangers(let key, let index):
            step = askStrangers(index, of: key, over: &rpc, at: now)
        }
        return true
    }

    /// The members that have to drop their near copies before a write of this concern is acknowledged.
    static func copyHolders(toRecallFor concern: WriteConcern, at replica: Replica, now: Instant) -> [Outbox]
    {
        // Members in another zone get their near copies from another owner, so this node knows only of their leases.
        guard concern == .all, replica.copyHolders.mayHaveAny || replica.ownership.proximity.spansZones else {
            return []
        }
        return replica.ownership.outboxes.compactMap { $0 }.filter { now < $0.copyLeaseEnd }
    }

    // MARK: Private

    private mutating func recallCopies(
        of parts: [Part], for key: Key, _ forwarded: borrowing ForwardedRequest, over rpc: inout PeerRPC,
        at now: Moment
    ) {
        let end =
            now.instant + min(configuration.failoverTimeout, forwarded.endsAt.elapsed(since: now.instant) / 2)
        for holder in Self.copyHolders(toRecallFor: forwarded.concern, at: replica, now: now.instant) {
            let request = rpc.ask(
                holder.address, kind: DataKind.recall, purpose: .forwarding(.recall(key)), at: now
            ) {
                for part in parts { $0.write(NearCache.hash(of: part.key.span)) }
            }
            guard let request else { continue }
            rpc.set(.request(request), at: end)
            _ = confirmations.update(key) {
                $0.unacknowledgedCount += 1
                $0.unfinishedCount += 1
            }
        }
    }

    private mutating func send(
        _ index: Int, of key: Key, to nodes: [UInt16], over rpc: inout PeerRPC, at now: Moment
    ) -> ForwardingStep? {
        guard let (part, trace) = confirmations.read(key, { ($0.parts[index], $0.forwarded.trace) }) else {
            return nil
        }
        let (ownership, form) = (part.write.ownership, form(of: part))
        var step: ForwardingStep?
        for node in nodes {
            // If the entry was evicted as soon as it was written, there is nothing to send, and the outbox reports the eviction.
            let request = form.flatMap { form in
                rpc.ask(
                    ownership.addresses[Int(node)], kind: DataKind.replicate,
                    purpose: .forwarding(.confirmation(key, node: node, index: index)), tracedBy: trace,
                    at: now
                ) {
                    $0.write(ownership.table.fingerprint)
                    $0.write(marks: [])
                    $0.writeBatch(ofKey: part.key.span, metadata: form.metadata, stored: form.bytes.span)
                }
            }
            if let request {
                _ = confirmations.update(key) { $0.parts[index].requests.append(request) }
            } else {
                step =
                    receive(nil, from: node, about: index, for: key, over: &rpc, at: now)
                    ?? step
            }
        }
        return advance(index, of: key, over: &rpc) { $0.start() } ?? step
    }

    /// The entry as it is stored now: a later version is as good as the one that was written.
    private func form(of part: Part) -> StoredForm? {
        part.write.carried
            ?? replica.answer(forKey: part.key.span, in: part.write.slot, extent: part.write.delta.extent)
            .form
    }

    /// Applies one event to the count of a part's copies, and answers or finishes the confirmation if that is due.
    private mutating func advance(
        _ index: Int, of key: Key, over rpc: inout PeerRPC,
        _ event: (inout WriteOperation) -> WriteOperation.Step
    ) -> ForwardingStep? {
        var step: ForwardingStep?
        let isFinished = confirmations.update(key) { confirmation in
            let wasComplete = confirmation.parts[index].copies.isComplete
            switch event(&confirmation.parts[index].copies) {
            case .wait: break
            case .acknowledged: step = confirmation.acknowledge()
            case .failed(let failure):
                guard let answer = confirmation.answer.take() else { break }
                step = .answer(
                    confirmation.forwarded, answer.failing(confirmation.parts[index].failure(failure)))
            }
            if !wasComplete, confirmation.parts[index].copies.isComplete { confirmation.unfinishedCount -= 1 }
            return confirmation.unfinishedCount == 0
        }
        if isFinished == true { finish(key, over: &rpc) }
        return step
    }

    private mutating func askStrangers(_ index: Int, of key: Key, over rpc: inout PeerRPC, at now: Moment)
        -> ForwardingStep?
    {
        guard var part = confirmations.read(key, { $0.parts[index] }), part.copies.hasStrangers else {
            return nil
        }
        var nodes = part.copies.takeStrangers()
        if part.write.ownership !== replica.ownership {
            // If the entry is gone, nothing can be sent to the new owners, and the request times out with an unknown outcome.
            part.write.delta = nil
            guard replica.ownership.table.ownerCount > 0, let form = form(of: part) else { return nil }
            for request in exchange(&part.requests, with: []) { rpc.take(request) }
            part.write = part.write.renewed(by: replica, form, key: part.key)
            part.copies = WriteOperation(part.write, part.copies.concern)
            nodes = part.copies.waitingNodes
        }
        _ = confirmations.update(key) { $0.parts[index] = part }
        return send(index, of: key, to: nodes, over: &rpc, at: now)
    }

    private mutating func expire(_ key: Key, over rpc: inout PeerRPC) -> ForwardingStep? {
        guard let confirmation = confirmations[key] else { return nil }
        for part in confirmation.parts where !part.copies.waitingNodes.isEmpty {
            leaveToOutbox(part.write, key: part.key, nodes: part.copies.waitingNodes, into: &rpc.effects)
        }
        finish(key, over: &rpc)
        guard let answer = confirmation.answer,
            let part = confirmation.parts.first(where: {
                $0.copies.progress.answered < $0.copies.progress.required
            })
        else { return nil }
        let (answered, required, silent) = part.copies.progress
        let failure = OperationFailure.timedOut(
            answered: answered, required: required, silent: part.write.ownership.nodes(silent))
        return .answer(confirmation.forwarded, answer.failing(failure))
    }

    private mutating func finish(_ key: Key, over rpc: inout PeerRPC) {
        guard let confirmation = confirmations.remove(key) else { return }
        timetable.skip { [confirmations] in !confirmations.contains($0.key) }
        for part in confirmation.parts {
            for request in part.requests { rpc.take(request) }
            // Members that became owners meanwhile were not asked.
            if part.write.ownership !== replica.ownership {
                leaveToOutbox(part.write, key: part.key, nodes: [], into: &rpc.effects)
            }
        }
        replica.directWrites.end(confirmation.directWrite)
    }

    /// Queues a write in the outboxes of owners that did not confirm it.
    private func leaveToOutbox(
        _ write: Replica.AcceptedWrite, key: [UInt8], nodes: [UInt16], into effects: inout DataPlaneEffects
    ) {
        do throws(OperationFailure) {
            try replica.replicate(write, key: key.span, to: nodes, waking: &effects.wokenOutboxes)
        } catch {
            // The replica has already counted the writes that did not fit into an outbox.
            effects.wokenOutboxes += replica.ownership.tellOfGap(in: write.slot)
        }
    }
}

extension WriteConfirmer.Part {
    fileprivate func failure(_ failure: WriteOperation.Failure) -> OperationFailure {
        switch failure {
        case .unreachable:
            .ownersUnreachable(
                answered: copies.progress.answered, required: copies.progress.required,
                unreachable: write.ownership.nodes(copies.unreachableNodes))
        case .clockTooFarAhead: .clockTooFarAhead
        }
    }
}

extension ForwardedAnswer {
    /// A failure in place of this answer; the change was made all the same, so the entry node still gets its copies.
    fileprivate func failing(_ failure: OperationFailure) -> ForwardedAnswer {
        guard case .decided(_, let copies) = self else { return .decided(.failed(failure)) }
        return .decided(.failed(failure), copies: copies)
    }
}

extension Replica.AcceptedWrite {
    /// Whether the concern asks for more copies than this node holds.
    func needsConfirmation(for concern: WriteConcern) -> Bool {
        concern.requiredCopies(ownerCount: owners.count) > heldCopyCount(for: concern)
    }

    /// How many copies count before anybody is asked: this node's, unless it has just ceased to be an owner.
    fileprivate func heldCopyCount(for concern: WriteConcern) -> Int {
        isHeldLocally && (!concern.demandsOwners || ownership.isLocal(owners)) ? 1 : 0
    }
}

extension WriteOperation {
    fileprivate init(_ write: Replica.AcceptedWrite, _ concern: WriteConcern) {
        self.init(
            concern, ownerCount: write.owners.count, held: write.heldCopyCount(for: concern),
            owners: write.owners.filter { $0 != write.ownership.localIndex })
    }
}

extension Replica.AcceptedWrite {
    /// The same write under the present ownership: held here only if this node is an owner now.
    fileprivate func renewed(by replica: Replica, _ form: StoredForm, key: [UInt8]) -> Self {
        let ownership = replica.ownership
        let isHeldLocally = ownership.owns(slot)
        if isHeldLocally { replica.keepCarried(form, forKey: key) }
        return Self(
            slot: slot, version: version, ownership: ownership,
            owners: ownership.table.owners(of: slot),
            isHeldLocally: isHeldLocally, carried: isHeldLocally ? nil : form, wokenByInvalidation: [])
    }
}

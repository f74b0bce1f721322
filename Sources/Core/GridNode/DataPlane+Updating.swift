import GridCollections
import GridDeterminism
import GridIdentity
import GridLink
import GridPlacement
import GridReplication
import GridStore
import GridWire

extension DataPlane {
    mutating func beginUpdate(
        _ update: EntryUpdate, _ concern: WriteConcern, at now: Moment, into effects: inout DataPlaneEffects
    ) throws(OperationFailure) -> BegunOperation {
        try checkCapacity()
        guard update.isBlind else {
            return try beginDecision(of: .update(update), concern, at: now, into: &effects)
        }
        let write = try replica.accept(update, at: now.wall)
        let answer = CacheAnswer.updated(UpdateResult(version: write.version))
        guard write.needsConfirmation(for: concern) else {
            effects.wokenOutboxes += try replica.replicate(write, key: update.key, to: write.owners)
            guard replica.backPressure.isPossible(at: now.wall) else { return .answered(answer) }
            // An answer that is held back needs the name of an operation.
            let operation = operations.insert(
                Operation(
                    key: update.key, slot: write.slot, ownership: write.ownership, reply: .user,
                    stage: .gathering(remaining: 0, then: .answer(answer))))
            complete(operation, with: answer, at: now, into: &effects)
            return begun(operation, into: &effects)
        }
        effects.wokenOutboxes += write.wokenByNews
        let operation = insert(
            Operation(
                key: update.key, slot: write.slot, ownership: write.ownership, reply: .user,
                stage: .writing(WriteOperation(write, concern), write, answer: answer),
                directWrite: replica.directWrites.begin()),
            timeout: configuration.writeTimeout, at: now)
        sendToOwners(operation, at: now, into: &effects)
        return begun(operation, into: &effects)
    }

    // MARK: Confirmed writes

    /// Sends a write to every other owner at once, or to these.
    mutating func sendToOwners(
        _ key: Operation.Key, _ nodes: [UInt16]? = nil, at now: Moment, into effects: inout DataPlaneEffects
    ) {
        guard let operation = operations[key], case .writing(let writing, let write, _) = operation.stage
        else {
            return
        }
        guard let form = write.carried ?? heldForm(of: operation) else {
            // Memory is so short that the entry was evicted as soon as it was written.
            return complete(key, with: .failed(overload), at: now, into: &effects)
        }
        for node in nodes ?? writing.waitingNodes {
            let address = write.ownership.addresses[Int(node)]
            let purpose = PeerRequest.Purpose.operation(key, node: node)
            let request = ask(address, kind: DataKind.replicate, purpose: purpose, at: now, into: &effects) {
                $0.write(write.ownership.table.fingerprint)
                $0.write(marks: [])
                $0.writeBatch(
                    ofKey: operation.key.span, metadata: form.metadata, stored: form.bytes.span)
            }
            if let request {
                _ = operations.update(key) { $0.requests.append(request) }
            } else {
                requestFailed(key, node: node, wasSent: false, at: now, into: &effects)
            }
        }
        advanceWrite(of: key, at: now, into: &effects) { $0.start() }
    }

    /// The entry as it is stored now: a later version is as good as the one that was written.
    func heldForm(of operation: Operation) -> StoredForm? {
        guard case .held(let form) = replica.answer(forKey: operation.key.span, in: operation.slot) else {
            return nil
        }
        return form
    }

    /// Feeds one event to the write of an operation and does what follows.
    private mutating func advanceWrite(
        of key: Operation.Key, at now: Moment, into effects: inout DataPlaneEffects,
        _ event: (inout WriteOperation) -> WriteOperation.Step
    ) {
        guard let (step, isComplete) = operations.update(key, { $0.advanceWrite(event) }) ?? nil else {
            return
        }
        if case .wait = step {
            if isComplete { finish(key, into: &effects) }
            return
        }
        guard case .writing(let writing, let write, let answer)? = operations[key]?.stage else { return }
        if case .failed(let failure) = step {
            let reason = failureReason(failure, of: writing, ownership: write.ownership)
            complete(key, with: .failed(reason), at: now, into: &effects)
        } else {
            complete(key, with: answer, at: now, into: &effects)
        }
    }

    private func failureReason(
        _ failure: WriteOperation.Failure, of writing: WriteOperation, ownership: Ownership
    ) -> OperationFailure {
        switch failure {
        case .unreachable:
            let progress = writing.progress
            return .ownersUnreachable(
                answered: progress.answered, required: progress.required,
                unreachable: ownership.nodes(writing.unreachableNodes))
        case .clockTooFarAhead: return .clockTooFarAhead
        }
    }

    mutating func receiveReceipt(
        _ reader: inout WireReader, _ header: DataHeader, at now: Moment, into effects: inout DataPlaneEffects
    ) throws(WireError) {
        let receipt = ReplicationReceipt(rawValue: try reader.readUInt8()) ?? .refusedEntries
        let (isOwner, pause) = (try reader.readOwnerMark() || replica.isLeaving, try reader.readPause())
        guard let (operation, node, _) = takeRequest(header.request) else {
            return receivedBatchReceipt(
                receipt, isOwner: isOwner, pause: pause, for: header.request, at: now, into: &effects)
        }
        if let (write, key) = operations.read(operation, { ($0.write, $0.key) }), let write {
            if receipt.isForNow {
                leaveToOutbox(write, key: key, nodes: [node], into: &effects)
            } else {
                write.ownership.outboxes[Int(node)]?.noteArrival(of: write.version, at: now.wall)
            }
        }
        if !isOwner { heardStranger(node, for: operation, at: now, into: &effects) }
        advanceWrite(of: operation, at: now, into: &effects) {
            $0.receive(receipt, from: node, isOwner: isOwner)
        }
    }

    // MARK: Failures

    /// A node that was asked for an operation cannot answer; `wasSent` tells whether the request may have reached it
    /// all the same.
    mutating func requestFailed(
        _ key: Operation.Key, node: UInt16, wasSent: Bool, at now: Moment,
        into effects: inout DataPlaneEffects
    ) {
        guard let operation = operations[key] else { return }
        switch operation.stage {
        case .fetching, .reading:
            advanceRead(of: key, at: now, into: &effects) { $0.fail(node) }
        case .writing(_, let write, _):
            leaveToOutbox(write, key: operation.key, nodes: [node], into: &effects)
            advanceWrite(of: key, at: now, into: &effects) { $0.fail(node) }
        case .forwarding(var forwarding):
            forwarding.unreachable.append(node)
            // Once it may have been decided there, deciding it again elsewhere could answer wrongly.
            guard !wasSent, !forwarding.remaining.isEmpty else {
                let nodes = operation.ownership.nodes(forwarding.unreachable)
                let failure: OperationFailure =
                    wasSent
                    ? .timedOut(answered: 0, required: 1, silent: nodes)
                    : .ownersUnreachable(answered: 0, required: 1, unreachable: nodes)
                return complete(key, with: .failed(failure), at: now, into: &effects)
            }
            forwarding.target = forwarding.remaining.removeFirst()
            let stage = Operation.Stage.forwarding(forwarding)
            _ = operations.update(key) { $0.stage = stage }
            forward(key, at: now, into: &effects)
        case .bounding:
            let holders = operation.ownership.nodes([node])
            receivedBoundedAnswer(.incomplete(holders), from: node, for: key, at: now, into: &effects)
        case .gathering:
            // Its parts ask others, and are told themselves.
            break
        case .advancing:
            preconditionFailure("a request failed while its operation was told something else")
        }
    }

    /// Owners that did not confirm a write get it later.
    private mutating func leaveToOutbox(
        _ write: Replica.AcceptedWrite, key: [UInt8], nodes: [UInt16], into effects: inout DataPlaneEffects
    ) {
        do throws(OperationFailure) {
            effects.wokenOutboxes += try replica.replicate(write, key: key, to: nodes)
        } catch {
            // The replica has counted the copies that are abandoned.
            effects.wokenOutboxes += replica.ownership.tellOfGap(in: write.slot)
        }
    }

    /// The time of an operation is over.
    mutating func expire(_ key: Operation.Key, at now: Moment, into effects: inout DataPlaneEffects) {
        guard let operation = operations[key] else { return }
        let progress: (answered: Int, required: Int, silent: [UInt16])
        switch operation.stage {
        case .bounding(let read):
            let failure = read.failure(silent: operation.ownership.nodes(read.waitingFor))
            return complete(key, with: .failed(failure), at: now, into: &effects)
        case .fetching(let owner): progress = (0, 1, [owner])
        case .reading(let read, _): progress = read.progress
        case .forwarding(let forwarding): progress = (0, 1, [forwarding.target])
        case .gathering: progress = (0, 1, [])
        case .writing(let writing, let write, _):
            progress = writing.progress
            leaveToOutbox(write, key: operation.key, nodes: writing.waitingNodes, into: &effects)
        case .advancing: preconditionFailure("an operation expired while it was told something else")
        }
        let failure = OperationFailure.timedOut(
            answered: progress.answered, required: progress.required,
            silent: operation.ownership.nodes(progress.silent))
        complete(key, with: .failed(failure), at: now, into: &effects)
        finish(key, into: &effects)
    }

    // MARK: Completing

    /// Gives the answer to whoever waits for it; a write that still waits for owners stays under way.
    mutating func complete(
        _ key: Operation.Key, with answer: CacheAnswer, at now: Moment, into effects: inout DataPlaneEffects
    ) {
        guard let (reply, isWaiting) = operations.read(key, { ($0.reply, $0.waitsForOwners) }) else { return }
        if case .failed = answer, reply != .answered { statistics.failedOperationCount += 1 }
        switch reply {
        case .answered: break
        case .user: answerUser(of: key, with: answer, at: now, into: &effects)
        case .peer(let link, let request):
            self.reply(kind: DataKind.updateAnswer, to: request, on: link, at: now) {
                $0.write(.decided(answer))
            }
        case .whole(let whole):
            partCompleted(of: whole, with: answer, at: now, into: &effects)
        }
        if isWaiting {
            _ = operations.update(key) { $0.reply = .answered }
        } else {
            finish(key, into: &effects)
        }
    }

    /// Answers at once, or after a while if it was a write and one of its owners is far behind.
    private mutating func answerUser(
        of key: Operation.Key, with answer: CacheAnswer, at now: Moment, into effects: inout DataPlaneEffects
    ) {
        let completed = CompletedOperation(operation: OperationID(rawValue: key.rawValue), answer: answer)
        let pressure =
            switch answer {
            case .found, .missing, .failed: 0
            case .updated, .decided:
                operations.read(key) {
                    replica.backPressure.percentage(in: $0.slot, replica.ownership, at: now.wall)
                } ?? 0
            }
        guard pressure > 0 else { return effects.completed.append(completed) }
        replica.counters.count(.writeSlowed)
        let pause = min(configuration.maximumWritePause, configuration.writeTimeout) * pressure / 100
        let end = min(now.instant + pause, operations.read(key) { $0.endsAt } ?? now.instant)
        deadlines.insert(PlaneDeadline(instant: end, kind: .heldAnswer(heldAnswers.insert(completed))))
    }

    /// Forgets an operation and what was asked for it.
    private mutating func finish(_ key: Operation.Key, into effects: inout DataPlaneEffects) {
        guard let operation = operations.remove(key) else { return }
        traces.ended(key)
        for request in operation.requests { requests.remove(request) }
        defer { operation.directWrite.map(replica.directWrites.end) }
        forgetObsoleteDeadlines()
        // Members that became owners meanwhile were not asked.
        guard case .writing(_, let write, _) = operation.stage, write.ownership !== replica.ownership else {
            return
        }
        leaveToOutbox(write, key: operation.key, nodes: [], into: &effects)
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
    init(_ write: Replica.AcceptedWrite, _ concern: WriteConcern) {
        self.init(
            concern, ownerCount: write.owners.count, held: write.heldCopyCount(for: concern),
            owners: write.owners.filter { $0 != write.ownership.localIndex })
    }
}

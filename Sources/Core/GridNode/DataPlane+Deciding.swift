import GridCollections
import GridDeterminism
import GridIdentity
import GridLink
import GridPlacement
import GridReplication
import GridStore
import GridWire

/// Updates that depend on the current entry, and transactions.
///
/// The first owner of the keys decides them one after the other, so none is lost. A node that cannot reach it asks another
/// node, which tries the owners in their order from where it stands: only when the first is out of reach for both of them does
/// the next one decide.
extension DataPlane {
    mutating func beginDecision(
        of decision: Decision, _ concern: WriteConcern, at now: Moment, into effects: inout DataPlaneEffects
    ) throws(OperationFailure) -> BegunOperation {
        for key in decision.keys { try replica.check(key: key) }
        let ownership = replica.ownership
        guard ownership.localIndex != nil, ownership.table.ownerCount > 0 else { throw .notReady }
        if case .transaction(let transaction) = decision { try check(transaction, under: ownership) }
        let operation = insertDecision(of: decision, concern, ownership, reply: .user, at: now)
        forward(operation, at: now, into: &effects)
        return begun(operation, into: &effects)
    }

    /// Begins a decision that goes to the owners of its keys, in their order.
    ///
    /// For a user this node tries somebody else first when it is next in order itself: it may be the only one that does not
    /// reach those before it.
    private mutating func insertDecision(
        of decision: Decision, _ concern: WriteConcern, _ ownership: Ownership, reply: Operation.Reply,
        at now: Moment
    ) -> Operation.Key {
        let key = decision.key
        let slot = KeySlot(of: key.span)
        var targets = Array(ownership.table.owners(of: slot))
        if reply == .user, let place = targets.firstIndex(where: { $0 == ownership.localIndex }), place > 0 {
            let others = targets[(place + 1)...] + ownership.bystanders(of: slot, limit: 1)
            if let helper = others.first { targets.insert(helper, at: place) }
        }
        let forwarding = Operation.Forwarding(decision, concern: concern, targets: targets)
        return insert(
            Operation(
                key: key, slot: slot, ownership: ownership, reply: reply,
                stage: .forwarding(forwarding)),
            timeout: configuration.writeTimeout, at: now)
    }

    /// Sends a decision to the owner that is to make it, or makes it here when that is this node.
    mutating func forward(_ key: Operation.Key, at now: Moment, into effects: inout DataPlaneEffects) {
        guard let operation = operations[key], case .forwarding(let forwarding) = operation.stage else {
            return
        }
        guard forwarding.target != operation.ownership.localIndex else {
            return decideOrRead(forwarding.decision, forwarding.concern, as: key, at: now, into: &effects)
        }
        for name in forwarding.decision.keys {
            sendAhead(name, of: operation, to: forwarding.target, at: now, into: &effects)
        }
        let address = operation.ownership.addresses[Int(forwarding.target)]
        let purpose = PeerRequest.Purpose.operation(key, node: forwarding.target)
        let keepsCopies = replica.changeWatch.isWatching && !operation.reply.isForPeer
        let request = ask(
            address, kind: forwarding.decision.messageKind, purpose: purpose, at: now, into: &effects
        ) {
            $0.write(forwarding.concern.rawValue)
            switch forwarding.decision {
            case .update(let update): $0.write(update)
            case .transaction(let transaction): $0.write(transaction)
            }
            $0.write(operation.reply.isForPeer ? 1 : 0 as UInt8)
            if keepsCopies { $0.write(UInt8(1)) }
        }
        if let request {
            _ = operations.update(key) { $0.requests.append(request) }
        } else if links.hasLink(to: address) {
            // The owner may be there and have much to do. Another one in its place would decide beside it.
            complete(key, with: .failed(overload), at: now, into: &effects)
        } else {
            requestFailed(key, node: forwarding.target, wasSent: false, at: now, into: &effects)
        }
    }

    /// Decides here, after asking the others when this node may not know of an entry.
    private mutating func decideOrRead(
        _ decision: Decision, _ concern: WriteConcern, as key: Operation.Key, at now: Moment,
        into effects: inout DataPlaneEffects
    ) {
        switch decision {
        case .update(let update): decideOrRead(update, concern, as: key, at: now, into: &effects)
        case .transaction(let transaction):
            decideOrRead(transaction, concern, as: key, at: now, into: &effects)
        }
    }

    private mutating func decideOrRead(
        _ update: EntryUpdate, _ concern: WriteConcern, as key: Operation.Key, at now: Moment,
        into effects: inout DataPlaneEffects
    ) {
        guard let operation = operations[key] else { return }
        let slot = operation.slot
        guard !replica.isSettled(slot), let localIndex = operation.ownership.localIndex else {
            return decide(update, concern, as: key, at: now, into: &effects)
        }
        var read = readBeforeDecision(of: update.key, in: slot, operation.ownership, localIndex)
        let first = read.start()
        _ = operations.update(key) { $0.stage = .reading(read, purpose: .update(update, concern)) }
        perform(first, of: key, at: now, into: &effects)
    }

    /// The read of an entry by an owner that may not know of it: what is held may be from before this node was away.
    func readBeforeDecision(
        of key: [UInt8], in slot: KeySlot, _ ownership: Ownership, _ localIndex: UInt16
    ) -> ReadOperation {
        let own = replica.answer(forKey: key.span, in: slot)
        let others = ownership.otherOwners(of: slot)
        return ReadOperation(
            required: own.form == nil || others.isEmpty ? 1 : 2, owners: others,
            others: ownership.bystanders(of: slot, limit: configuration.maximumBystanderCount),
            local: (localIndex, own))
    }

    /// Decides an update here and replicates what it changed.
    mutating func decide(
        _ update: EntryUpdate, _ concern: WriteConcern, as key: Operation.Key, at now: Moment,
        into effects: inout DataPlaneEffects
    ) {
        do throws(OperationFailure) {
            let decided = try replica.decide(update, at: now.wall)
            let answer = CacheAnswer.updated(decided.result)
            guard let write = decided.write, write.needsConfirmation(for: concern) else {
                if let write = decided.write {
                    effects.wokenOutboxes += try replica.replicate(write, key: update.key, to: write.owners)
                }
                return complete(key, with: answer, at: now, into: &effects)
            }
            effects.wokenOutboxes += write.wokenByNews
            let stage = Operation.Stage.writing(WriteOperation(write, concern), write, answer: answer)
            _ = operations.update(key) { operation in
                operation.ownership = write.ownership
                operation.stage = stage
                operation.directWrite = replica.directWrites.begin()
            }
            sendToOwners(key, at: now, into: &effects)
        } catch {
            complete(key, with: .failed(error), at: now, into: &effects)
        }
    }

    mutating func receivedUpdateAnswer(
        _ answer: UpdateAnswer, for rawRequest: UInt64, at now: Moment, into effects: inout DataPlaneEffects
    ) {
        guard let (key, node, _) = takeRequest(rawRequest) else { return }
        // Whatever a peer says, a read is not answered like an update.
        guard case .forwarding(let forwarding) = operations[key]?.stage else {
            return requestFailed(key, node: node, wasSent: true, at: now, into: &effects)
        }
        switch answer {
        case .decided(let answer):
            guard forwarding.decision.isAnswered(by: answer) else {
                return requestFailed(key, node: node, wasSent: true, at: now, into: &effects)
            }
            hearNews(of: forwarding.decision, answer)
            complete(key, with: answer, at: now, into: &effects)
        case .notOwner:
            heardStranger(node, for: key, at: now, into: &effects)
            requestFailed(key, node: node, wasSent: false, at: now, into: &effects)
        }
    }

    /// Copies of what was changed elsewhere are out of date.
    private func hearNews(of decision: Decision, _ answer: CacheAnswer) {
        switch (decision, answer) {
        case (.update(let update), .updated(let result)):
            guard let version = result.version else { return }
            replica.hotCache.hearNews(ofKey: update.key.span, version)
            replica.changeWatch.noteChange(ofKey: update.key.span)
        case (.transaction(let transaction), .decided(let answers?)):
            for case (.update(let update), let answer) in zip(transaction.steps, answers) {
                hearNews(of: .update(update), answer)
            }
        case (.update, _), (.transaction, _): break
        }
    }

    // MARK: Serving

    /// Decides an update or a transaction for a peer.
    ///
    /// Whoever it reaches passes it on to the first owner, unless the peer does so itself for another node. So an update is
    /// passed on twice at most, however the nodes differ in who they think is first.
    mutating func receiveDecision(
        kind: UInt8, _ reader: inout WireReader, _ header: DataHeader, isClockAcceptable: Bool,
        on link: LinkID, at now: Moment, into effects: inout DataPlaneEffects
    ) throws(WireError) {
        let concern = WriteConcern(rawValue: try reader.readUInt8()) ?? .one
        let decision: Decision =
            kind == DataKind.transaction
            ? .transaction(try reader.readSlotTransaction()) : .update(try reader.readEntryUpdate())
        let isPassedOn = reader.remainingByteCount > 0 ? try reader.readUInt8() == 1 : false
        if let holder = try readCopyHolder(&reader, on: link) {
            for key in decision.keys { replica.willBeCopied(key.span, by: holder, at: now.wall) }
        }
        let ownership = replica.ownership
        let isOwner = ownership.owns(KeySlot(of: decision.key.span))
        let mayServe = isOwner || (!isPassedOn && ownership.localIndex != nil)
        if let refusal = mayServe ? refusal(isClockAcceptable: isClockAcceptable) : .notOwner {
            return reply(kind: DataKind.updateAnswer, to: header.request, on: link, at: now) {
                $0.write(refusal)
            }
        }
        let operation = insertDecision(
            of: decision, concern, ownership, reply: .peer(link, request: header.request), at: now)
        if isPassedOn {
            decideOrRead(decision, concern, as: operation, at: now, into: &effects)
        } else {
            forward(operation, at: now, into: &effects)
        }
    }

    /// Why no update is taken from a peer now; `nil` when it is.
    private func refusal(isClockAcceptable: Bool) -> UpdateAnswer? {
        guard isClockAcceptable else { return .decided(.failed(.clockTooFarAhead)) }
        return operationCount < configuration.maximumOperationCount ? nil : .decided(.failed(overload))
    }
}

import GridCollections
package import GridDeterminism
import GridIdentity
import GridLink
import GridPlacement
package import GridReplication
import GridStore
import GridVersioning
import GridWire

/// How a request of a user stands after it began.
package enum BegunOperation: Hashable, Sendable {
    case answered(CacheAnswer)
    /// The answer comes as a ``CompletedOperation``.
    case pending(OperationID)
}

extension DataPlane {
    /// Begins what a user asks for; most of what this node owns is answered at once.
    ///
    /// Peers that are asked for it hear of its `trace`.
    package mutating func begin(
        _ request: CacheRequest, tracedBy trace: TraceContext? = nil, at now: Moment,
        into effects: inout DataPlaneEffects
    ) -> BegunOperation {
        traces.current = trace
        defer { traces.current = nil }
        do throws(OperationFailure) {
            try replica.checkIsServing()
            let begun: BegunOperation
            switch request {
            case .read(let key, let level, let floor):
                begun = try beginRead(of: key, level: level, floor: floor, at: now, into: &effects)
            case .boundedRead(let key, let maximumStaleness):
                begun = try beginBoundedRead(
                    of: key, maximumStaleness: maximumStaleness, at: now, into: &effects)
            case .update(let update, let concern):
                begun = try beginUpdate(update, concern, at: now, into: &effects)
            case .transaction(let transaction, let concern):
                begun = try beginTransaction(transaction, concern, at: now, into: &effects)
            }
            links.flush(into: &effects.links)
            return begun
        } catch {
            statistics.failedOperationCount += 1
            return .answered(.failed(error))
        }
    }

    private mutating func beginRead(
        of key: [UInt8], level: ReadLevel, floor: Version?, at now: Moment,
        into effects: inout DataPlaneEffects
    ) throws(OperationFailure) -> BegunOperation {
        try replica.check(key: key)
        // As published, because this plane may not have been told yet.
        let ownership = replica.ownership
        guard ownership.localIndex != nil else { throw .notReady }
        let slot = KeySlot(of: key.span)
        let owners = ownership.table.owners(of: slot)
        let isLocal = ownership.isLocal(owners)
        if isLocal, level.requiredAnswers(ownerCount: owners.count) == 1 {
            switch replica.localAnswer(forKey: key.span, at: now.wall) {
            case .found(let entry) where floor.map { $0 <= entry.version } ?? true:
                return .answered(.found(entry))
            case .missing where floor == nil: return .answered(.missing)
            case .found, .missing, .updated, .decided, .failed, nil: break
            }
        }
        // Whoever wants more than one answer, or a certain version, wants no copy either.
        let mayBeCopy = !isLocal && level == .one && floor == nil
        if mayBeCopy, let copy = replica.hotCache.entry(forKey: key.span, at: now.wall) {
            return .answered(.found(copy))
        }
        try checkCapacity()
        let keepsCopy =
            !isLocal && replica.changeWatch.isWatching
            || mayBeCopy && replica.hotCache.isEnabled
                && replica.hotCache.noteRead(of: HotCache.hash(of: key.span))
        if mayBeCopy, let owner = owners.first {
            let operation = Operation(
                key: key, slot: slot, ownership: ownership, reply: .user, stage: .fetching(from: owner),
                keepsCopy: keepsCopy)
            return fetch(operation, from: owner, at: now, into: &effects)
        }
        var read = readOperation(of: key, in: slot, level, floor: floor, under: ownership, at: now)
        let first = read.start()
        let operation = insert(
            Operation(
                key: key, slot: slot, ownership: ownership, reply: .user,
                stage: .reading(read, purpose: .answer(level, floor: floor)), keepsCopy: keepsCopy),
            timeout: configuration.readTimeout, at: now)
        perform(first, ofHedged: operation, ownership, at: now, into: &effects)
        return begun(operation, into: &effects)
    }

    /// The read of a key for a user, as the owners under `ownership` can answer it.
    func readOperation(
        of key: [UInt8], in slot: KeySlot, _ level: ReadLevel, floor: Version?, under ownership: Ownership,
        at now: Moment
    ) -> ReadOperation {
        let owners = ownership.table.owners(of: slot)
        let localIndex = ownership.isLocal(owners) ? ownership.localIndex : nil
        let required = level.requiredAnswers(ownerCount: owners.count)
        // If one answer is enough, this node's own memory has been read already.
        let countsAsRead = localIndex != nil && required > 1
        let own = replica.answer(forKey: key.span, in: slot, readAt: countsAsRead ? now.wall : nil)
        return ReadOperation(
            required: required, demandsOwners: level.demandsOwners, floor: floor,
            owners: ownership.otherOwners(of: slot),
            others: ownership.bystanders(of: slot, limit: configuration.maximumBystanderCount),
            local: localIndex.map { ($0, own) }, leftover: localIndex == nil ? own.form : nil)
    }

    /// Takes the first step of a read, and asks another owner when it takes long.
    mutating func perform(
        _ first: ReadOperation.Step, ofHedged operation: Operation.Key, _ ownership: Ownership,
        at now: Moment, into effects: inout DataPlaneEffects
    ) {
        let delay = hedgeDelay(after: first, ownership)
        deadlines.insert(PlaneDeadline(instant: now.instant + delay, kind: .hedge(operation)))
        perform(first, of: operation, at: now, into: &effects)
    }

    /// How long those who are asked first have.
    private func hedgeDelay(after step: ReadOperation.Step, _ ownership: Ownership) -> Duration {
        guard case .ask(let nodes) = step else { return configuration.hedgeDelay }
        return nodes.map { hedgeDelay(ofAnswerFrom: $0, ownership) }.max() ?? configuration.hedgeDelay
    }

    /// How long a node has that is asked first: as long as 19 of 20 of its answers take.
    func hedgeDelay(ofAnswerFrom node: UInt16, _ ownership: Ownership) -> Duration {
        guard ownership === self.ownership, let bound = answerTimes[Int(node)].bound else {
            return configuration.hedgeDelay
        }
        return min(max(bound, configuration.minimumHedgeDelay), configuration.hedgeDelay)
    }

    /// Requires that another operation may begin.
    func checkCapacity() throws(OperationFailure) {
        guard operationCount < configuration.maximumOperationCount else { throw overload }
    }

    /// What those are told for whom there is no room now.
    var overload: OperationFailure {
        .overloaded(pending: operationCount, maximum: configuration.maximumOperationCount)
    }

    /// Makes an operation known and arms its deadline.
    mutating func insert(_ operation: consuming Operation, timeout: Duration, at now: Moment) -> Operation.Key
    {
        statistics.remoteOperationCount += 1
        operation.kinshipRevision = replica.kinship.revision
        operation.endsAt = now.instant + timeout
        let key = operations.insert(operation)
        traces.began(key)
        deadlines.insert(PlaneDeadline(instant: now.instant + timeout, kind: .operation(key)))
        return key
    }

    /// What to tell the user right after an operation began: its answer, if it has completed already.
    func begun(_ operation: Operation.Key, into effects: inout DataPlaneEffects) -> BegunOperation {
        let id = OperationID(rawValue: operation.rawValue)
        guard let completed = effects.completed.last, completed.operation == id else { return .pending(id) }
        effects.completed.removeLast()
        return .answered(completed.answer)
    }

    // MARK: Steps

    mutating func perform(
        _ step: ReadOperation.Step, of key: Operation.Key, at now: Moment,
        into effects: inout DataPlaneEffects
    ) {
        switch step {
        case .wait:
            return
        case .ask(let nodes):
            guard
                let (name, ownership, keepsCopy) = operations.read(
                    key, { ($0.key, $0.ownership, $0.keepsCopy) })
            else { return }
            for node in nodes {
                askToRead(
                    name, from: node, ownership, keepsCopy: keepsCopy, for: key, at: now, into: &effects)
            }
        case .finished(let outcome):
            finishRead(outcome, of: key, at: now, into: &effects)
        }
    }

    /// Asks a node for what it holds of the key `name`, which an operation reads.
    mutating func askToRead(
        _ name: [UInt8], from node: UInt16, _ ownership: Ownership, keepsCopy: Bool, for key: Operation.Key,
        at now: Moment, into effects: inout DataPlaneEffects
    ) {
        let address = ownership.addresses[Int(node)]
        let purpose = PeerRequest.Purpose.operation(key, node: node)
        let request = ask(address, kind: DataKind.read, purpose: purpose, at: now, into: &effects) { writer in
            writer.writeCountedBytes(name.span)
            writer.write(UInt8(keepsCopy ? 1 : 0))
        }
        guard let request else {
            return requestFailed(key, node: node, wasSent: false, at: now, into: &effects)
        }
        _ = operations.update(key) { $0.requests.append(request) }
    }

    /// Feeds one event to the read of an operation and does what follows.
    mutating func advanceRead(
        of key: Operation.Key, at now: Moment, into effects: inout DataPlaneEffects,
        _ event: (inout ReadOperation) -> ReadOperation.Step
    ) {
        widenFetch(key, at: now)
        guard let step = operations.update(key, { $0.advanceRead(event) }) ?? nil else { return }
        perform(step, of: key, at: now, into: &effects)
    }

    mutating func hedge(_ key: Operation.Key, at now: Moment, into effects: inout DataPlaneEffects) {
        if case .bounding = operations[key]?.stage {
            return askNextOwner(for: key, at: now, into: &effects)
        }
        advanceRead(of: key, at: now, into: &effects) { $0.hedge() }
    }

    mutating func receiveReadAnswer(
        _ reader: inout WireReader, _ header: DataHeader, at now: Moment, into effects: inout DataPlaneEffects
    ) throws(WireError) {
        let answer = try reader.readReplicaAnswer()
        let isOwner = try reader.readOwnerMark() || replica.isLeaving
        // Only an old entry comes with marks.
        let marks = try reader.readMarks()
        guard let (operation, node, sentAt) = takeRequest(header.request) else { return }
        guard marks.isEmpty || replica.kinship.trusts(marks) else {
            return requestFailed(operation, node: node, wasSent: true, at: now, into: &effects)
        }
        if operations.read(operation, { $0.ownership === ownership }) ?? false {
            answerTimes[Int(node)].add(now.instant.elapsed(since: sentAt))
        }
        if !isOwner { heardStranger(node, for: operation, at: now, into: &effects) }
        switch answer {
        case .held(let form) where finishFetch(operation, with: form, at: now, into: &effects):
            return
        case .nothing(isSettled: false) where widenFetch(operation, at: now):
            // Only now this node looks at what it has itself from before, and that may just have gone to the owner.
            return perform(.ask([node]), of: operation, at: now, into: &effects)
        case .held, .nothing:
            break
        }
        advanceRead(of: operation, at: now, into: &effects) {
            $0.receive(answer, from: node, isOwner: isOwner)
        }
    }

    /// Removes an answered request and returns whom it was for.
    mutating func takeRequest(_ rawRequest: UInt64) -> (Operation.Key, node: UInt16, sentAt: Instant)? {
        let key = PeerRequest.Key(rawValue: rawRequest)
        guard let request = requests[key], case .operation(let operation, let node) = request.purpose else {
            return nil
        }
        requests.remove(key)
        _ = operations.update(operation) { operation in
            if let index = operation.requests.firstIndex(of: key) { operation.requests.remove(at: index) }
        }
        return (operation, node, request.sentAt)
    }

    // MARK: Finishing

    /// Tells the user of a read what there is, and keeps a copy if it was asked for.
    mutating func finishRead(
        with form: StoredForm, of key: Operation.Key, at now: Moment, into effects: inout DataPlaneEffects
    ) {
        let answer = answer(from: form, at: now)
        if case .found(let entry) = answer, operations.read(key, { $0.keepsCopy }) ?? false,
            let name = operations.read(key, { $0.key })
        {
            replica.hotCache.keep(
                entry, forKey: name, at: now.wall, within: replica.store.memoryLimitInBytes / 8)
        }
        complete(key, with: answer, at: now, into: &effects)
    }

    private mutating func finishRead(
        _ outcome: ReadOperation.Outcome, of key: Operation.Key, at now: Moment,
        into effects: inout DataPlaneEffects
    ) {
        guard let purpose = operations.read(key, { $0.purposeOfRead }) ?? nil else { return }
        if case .newest(let form, let stale) = outcome, !stale.isEmpty, let operation = operations[key] {
            repair(stale, of: operation, with: form, at: now, into: &effects)
        }
        switch (purpose, outcome) {
        case (.answer, .newest(let form, _)):
            finishRead(with: form, of: key, at: now, into: &effects)
        case (.inspection, .newest(let form, _)):
            complete(key, with: inspectionAnswer(from: form, at: now), at: now, into: &effects)
        case (.answer, .nothing), (.inspection, .nothing):
            complete(key, with: .missing, at: now, into: &effects)
        case (_, .outdated):
            complete(key, with: .failed(.outdated), at: now, into: &effects)
        case (_, .unreachable(let answered, let required, let nodes)):
            let unreachable = operations.read(key) { $0.ownership.nodes(nodes) } ?? []
            let failure = OperationFailure.ownersUnreachable(
                answered: answered, required: required, unreachable: unreachable)
            complete(key, with: .failed(failure), at: now, into: &effects)
        case (.update(let update, let concern), .newest), (.update(let update, let concern), .nothing):
            decide(update, concern, as: key, at: now, into: &effects)
        }
    }

    func answer(from form: StoredForm, at now: Moment) -> CacheAnswer {
        guard form.metadata.isLive(at: now.wall) else { return .missing }
        let maximum = replica.store.configuration.maximumValueByteCount
        guard let value = form.value(maximumByteCount: maximum) else {
            return .failed(.valueTooLarge(byteCount: form.bytes.count, maximum: maximum))
        }
        return .found(FoundEntry(value: value, version: form.metadata.version, expiry: form.metadata.expiry))
    }

    /// Gives the newest version, with its own stamp, to the owners that were found without it.
    private mutating func repair(
        _ stale: [UInt16], of operation: Operation, with form: StoredForm, at now: Moment,
        into effects: inout DataPlaneEffects
    ) {
        // This node may have given the entry up since it looked at it.
        guard
            replica.kinship.isCurrent(operation.kinshipRevision)
                || !replica.kinship.isOld(form.metadata.version, at: now.wall)
        else { return }
        let form = PlantedDefect.restampedRepair.isPlanted ? replica.restamped(form, at: now.wall) : form
        let owners = operation.ownership.table.owners(of: operation.slot)
        let isLocal = operation.ownership.isLocal(owners)
        if isLocal {
            _ = replica.merge(
                key: operation.key.span, metadata: form.metadata, stored: form.bytes.span, at: now.wall)
        }
        for node in stale where owners.contains(node) && readRepairs.take(at: now.instant) {
            guard let outbox = operation.ownership.outboxes[Int(node)] else { continue }
            let admission =
                isLocal
                ? outbox.enqueue(operation.key, in: operation.slot, isRepetition: true)
                : outbox.enqueue(operation.key, in: operation.slot, carrying: form, isRepetition: true)
            if admission == .wakesFlusher { effects.wokenOutboxes.append(outbox) }
            if admission != .full { statistics.repairedCopyCount += 1 }
        }
    }

    // MARK: Serving

    /// The outbox of the peer that asks, if its request goes on to say that it keeps a copy of the answer.
    func readCopyHolder(_ reader: inout WireReader, on link: LinkID) throws(WireError) -> Outbox? {
        guard reader.remainingByteCount > 0, try reader.readUInt8() == 1 else { return nil }
        return links.peer(of: link).flatMap { outbox(of: $0) }
    }

    mutating func receiveRead(
        _ reader: inout WireReader, _ header: DataHeader, on link: LinkID, at now: Moment
    ) throws(WireError) {
        let key = try reader.readCountedBytes("key", maximum: StoreConfiguration.maximumKeyByteCount)
        // Who keeps a copy is noted before the store is looked at, so that no change is missed.
        if let holder = try readCopyHolder(&reader, on: link) {
            replica.willBeCopied(key, by: holder, at: now.wall)
        }
        let slot = KeySlot(of: key)
        // Looked up before the store: who ceases to be an owner in between may miss the newest write.
        let isOwner = replica.countsAsOwner(of: slot)
        let marks = replica.kinship.marks
        // The answer is stamped after that: whoever writes because of what it holds must not do so with an earlier stamp.
        let answer = replica.answer(forKey: key, in: slot, readAt: now.wall)
        let isOld =
            answer.form.map { replica.kinship.isOld($0.metadata.version, at: now.wall) }
            ?? false
        reply(kind: DataKind.readAnswer, to: header.request, on: link, at: now) {
            $0.write(answer)
            $0.write(ownerMark: isOwner)
            if isOld { $0.write(marks: marks) }
        }
    }
}

package import GridDeterminism
import GridIdentity
import GridLink
import GridPlacement
package import GridReplication
import GridStore
import GridVersioning

/// How a request of a user stands after it began.
package enum BegunOperation: Hashable, Sendable {
    case answered(CacheAnswer)
    /// The answer comes as a ``CompletedOperation``.
    case pending(OperationID)
}

/// Which component the request of a user goes to.
extension DataPlane {
    /// Begins what a user asks for; what this node can answer by itself is answered at once.
    ///
    /// Peers that are asked for it hear of its `trace`.
    package mutating func begin(
        _ request: CacheRequest, tracedBy trace: TraceContext? = nil, at now: Moment,
        into effects: inout DataPlaneEffects
    ) -> BegunOperation {
        begin(at: now, into: &effects) { (plane, id, effects) throws(OperationFailure) in
            let (decision, concern): (Decision, WriteConcern)
            var terms = OrderTerms()
            switch request {
            case .read(let key, let level, let floor):
                let query = ReadCoordinator.Query(id: id, key: key, level: level, floor: floor, trace: trace)
                return try plane.beginRead(query, at: now, into: &effects)
            case .boundedRead(let key, let staleness):
                try plane.checkCapacity()
                return try plane.boundedReads.begin(
                    id, key: key, maximumStaleness: staleness, tracedBy: trace, over: &plane.rpc, at: now,
                    into: &effects)
            case .orderedRead(let key, let watches):
                (decision, concern) = (.read(key: key, isThorough: true), .one)
                terms.watches = watches
            case .update(let update, let asked): (decision, concern) = (.update(update), asked)
            case .transaction(let transaction, let asked):
                (decision, concern) = (.transaction(transaction), asked)
            }
            try plane.checkCapacity()
            var order = Order(
                decision, concern, for: .user(id), terms: terms, tracedBy: trace,
                timeout: plane.configuration.writeTimeout,
                at: now.instant)
            order.terms.wantsNews =
                plane.replica.changeWatch.isWatching && !order.decision.isBlind
                && !plane.replica.owns(order.slot)
            try plane.writes.begin(order, over: &plane.rpc, at: now, into: &effects)
        }
    }

    /// Begins to read what one member holds of a key, for people who want to know where copies differ.
    ///
    /// Nobody else is asked, and nothing is repaired. `owner` is a position in the placement of `ownership`.
    package mutating func beginInspection(
        of key: [UInt8], at owner: UInt16, in ownership: Ownership, at now: Moment,
        into effects: inout DataPlaneEffects
    ) -> BegunOperation {
        begin(at: now, into: &effects) { (plane, id, effects) throws(OperationFailure) in
            let replica = plane.replica
            try replica.check(key: key)
            try plane.checkCapacity()
            guard owner == ownership.localIndex else {
                let query = ReadCoordinator.Query(id: id, key: key, isInspection: true)
                return plane.reads.inspect(
                    query, at: owner, in: ownership, over: &plane.rpc, at: now, into: &effects)
            }
            let form = replica.answer(forKey: key.span, in: KeySlot(of: key.span)).form
            let answer =
                form.map { replica.inspectionAnswer(from: $0, ofKey: key.span, at: now.wall) } ?? .missing
            effects.completed.append(CompletedOperation(operation: id, answer: answer))
        }
    }

    /// Lets any owner answer the reads that the primary has not.
    mutating func resumeDegradedReads(at now: Moment, into effects: inout DataPlaneEffects) {
        while let order = writes.takeDegradedRead() {
            guard case .user(let id) = order.client else { continue }
            let query = ReadCoordinator.Query(
                id: id, key: order.decision.key, copyRevision: order.copyRevision, trace: order.trace)
            let ownership = replica.ownership
            let primary = ownership.table.primary(of: order.slot).map { ownership.addresses[Int($0)] }
            let avoidsPrimary = primary.map { rpc.isSilent($0, at: now) } ?? false
            reads.begin(
                query, under: ownership, until: order.endsAt, avoidsPrimary: avoidsPrimary, over: &rpc,
                at: now, into: &effects)
        }
    }

    /// Requires that another operation may begin.
    func checkCapacity() throws(OperationFailure) {
        guard operationCount < configuration.maximumOperationCount else {
            throw .overloaded(pending: operationCount, maximum: configuration.maximumOperationCount)
        }
    }

    /// Names an operation, lets `start` begin it, and returns its answer if it has completed already.
    @inline(__always)
    private mutating func begin(
        at now: Moment, into effects: inout DataPlaneEffects,
        _ start: (inout DataPlane, OperationID, inout DataPlaneEffects) throws(OperationFailure) -> Void
    ) -> BegunOperation {
        let id = OperationID(rawValue: nextNumber)
        nextNumber += 1
        do throws(OperationFailure) {
            try replica.checkIsServing()
            try start(&self, id, &effects)
        } catch {
            rpc.statistics.failedOperationCount += 1
            return .answered(.failed(error))
        }
        resumeDegradedReads(at: now, into: &effects)
        links.flush(into: &effects.links)
        guard effects.completed.last?.operation == id else {
            rpc.statistics.remoteOperationCount += 1
            return .pending(id)
        }
        return .answered(effects.completed.removeLast().answer)
    }

    private mutating func beginRead(
        _ query: consuming ReadCoordinator.Query, at now: Moment, into effects: inout DataPlaneEffects
    ) throws(OperationFailure) {
        let key = query.key
        try replica.check(key: key)
        // As published, because this plane may not have been told yet.
        let ownership = replica.ownership
        guard ownership.localIndex != nil else { throw .notReady }
        let slot = KeySlot(of: key.span)
        // Whoever wants more than one answer, or a certain version, wants no copy either.
        let isPlain = query.level == .one && query.floor == nil
        if let answer = localAnswer(to: query, isPlain: isPlain, in: slot, ownership, at: now) {
            return effects.completed.append(CompletedOperation(operation: query.id, answer: answer))
        }
        try checkCapacity()
        if !ownership.owns(slot),
            replica.changeWatch.isWatching || isPlain && replica.hotCache.noteRead(of: key.span)
        {
            query.copyRevision = replica.recentWrites.revision(of: slot)
        }
        guard isPlain, ownership.table.ownerCount > 0,
            replica.readsFromPrimary || now.wall < replica.recentWrites.end(of: slot)
        else {
            return reads.begin(
                query, under: ownership, until: now.instant + configuration.readTimeout, over: &rpc, at: now,
                into: &effects)
        }
        var order = Order(
            .read(key: key, isThorough: false), .one, for: .user(query.id), tracedBy: query.trace,
            timeout: configuration.readTimeout, at: now.instant)
        order.copyRevision = query.copyRevision
        order.terms.wantsNews = query.copyRevision != nil
        try writes.begin(order, over: &rpc, at: now, into: &effects)
    }

    private func localAnswer(
        to query: borrowing ReadCoordinator.Query, isPlain: Bool, in slot: KeySlot, _ ownership: Ownership,
        at now: Moment
    ) -> CacheAnswer? {
        let (key, floor) = (query.key, query.floor)
        guard ownership.owns(slot) else {
            return isPlain ? replica.hotCache.entry(forKey: key.span, at: now.wall).map { .found($0) } : nil
        }
        guard query.level.requiredAnswers(ownerCount: ownership.table.ownerCount) == 1 else { return nil }
        switch replica.localAnswer(forKey: key.span, at: now.wall) {
        case .found(let entry) where floor.map { $0 <= entry.version } ?? true: return .found(entry)
        case .missing where floor == nil: return .missing
        case .found, .missing, .updated, .decided, .failed, nil: return nil
        }
    }
}

import GridCollections
package import GridDeterminism
import GridIdentity
import GridPlacement
package import GridReplication
package import GridStore
package import GridVersioning

/// Executes a request for one key on the caller's thread, for clients, the library and peers.
///
/// Key and operand are not copied on their way into the store. If a method for users returns `nil`, it has done nothing, and a
/// ``DataPlane`` has to take the request. The methods add the outboxes whose flushers must be woken to `woken`.
package struct Executor: Sendable {
    enum ReadResult: Equatable {
        case found
        case missing
        /// This node holds no entry, and either has yet to receive the slot or does not own it.
        case unsettled
        case obstructed(ExecutionGuard.Obstacle)
    }

    package let replica: Replica

    package init(_ replica: Replica) { self.replica = replica }

    // MARK: For users

    /// Answers a request; of a read the caller needs only `part`.
    package func answer(
        _ request: CacheRequest, part: ValuePart = .whole, at wall: WallTime, waking woken: inout [Outbox]
    ) -> CacheAnswer? {
        if case .transaction(let transaction, let concern) = request {
            return concern.demandsOwners ? nil : answer(transaction, at: wall, waking: &woken)
        }
        guard !request.hasOptions, let (action, operand) = request.action(reading: part) else { return nil }
        let key = request.key
        return answer(
            KeyRequest(action, replica.fingerprint(of: key.span)), key: key.span, operand: operand.span,
            at: wall, waking: &woken)
    }

    package func answer(
        _ request: KeyRequest, key: Span<UInt8>, operand: Span<UInt8>, at wall: WallTime,
        waking woken: inout [Outbox]
    ) -> CacheAnswer? {
        switch request.action {
        case .update(let rule, let concern):
            return answer(
                rule, operand: operand, forKey: key, request.fingerprint, concern, at: wall, waking: &woken)
        case .read(.owners(let level), let part):
            guard case .one = level else { return nil }
            return replica.localAnswer(forKey: key, request.fingerprint, part: part, at: wall)
        case .read(let source, _):
            return answer(forKey: key, request.fingerprint, from: source, at: wall)
        case .script(_, let concern):
            guard !concern.demandsOwners else { return nil }
            do throws(OperationFailure) {
                return try answer(
                    request, key: key, operand: operand, ExecutionGuard(), at: wall, waking: &woken)
            } catch {
                return .failed(error)
            }
        }
    }

    /// Executes a transaction that only stores and deletes, if this node is the primary of all its keys.
    private func answer(_ transaction: SlotTransaction, at wall: WallTime, waking woken: inout [Outbox])
        -> CacheAnswer?
    {
        guard replica.servesUsers, transaction.locking == nil, transaction.requirements.isEmpty,
            JointUpdate(of: replica.store).canLock(slotCount: transaction.slots.count),
            transaction.steps.allSatisfy({
                if case .update(let update) = $0 { update.rule.isUnconditional } else { false }
            }),
            transaction.keys.allSatisfy({
                Self.admits(
                    $0.span, in: KeySlot(of: $0.span), isOrdered: true, isWrite: true, replica, at: wall)
            })
        else { return nil }
        let directWrite = replica.slots.isAlone ? nil : replica.directWrites.begin()
        defer { directWrite.map(replica.directWrites.end) }
        let executor = TransactionExecutor(
            replica: replica, executionGuard: ExecutionGuard(), wall: wall, maximumAnswerByteCount: .max)
        do throws(OperationFailure) {
            guard case .success(let outcome) = try executor.execute(transaction) else { return nil }
            for write in outcome.writes where !replica.slots.isAlone {
                let key = transaction.key(ofStep: write.step)
                let slot = KeySlot(of: key.span)
                try replica.replicate(write.version, write.delta, ofKey: key.span, in: slot, waking: &woken)
                noteOwnWrite(in: slot, mayRemove: write.effect != .stored, isOrdered: true, at: wall)
            }
            return .decided(outcome.answers)
        } catch {
            return .failed(error)
        }
    }

    /// Executes a script or a conditional change of concern `one` as the primary.
    func answer(
        _ request: KeyRequest, key: Span<UInt8>, operand: Span<UInt8>, _ executionGuard: ExecutionGuard,
        at wall: WallTime,
        waking woken: inout [Outbox]
    ) throws(OperationFailure) -> CacheAnswer? {
        guard replica.servesUsers else { return nil }
        let slot = request.fingerprint.slot
        switch request.action {
        case .read:
            return nil
        case .update(let rule, _):
            var decision = decision(rule, at: wall)
            guard
                try execute(
                    &decision, operand: operand, forKey: key, request.fingerprint, executionGuard,
                    waking: &woken)
            else { return nil }
            noteOwnWrite(in: slot, mayRemove: rule.mayRemove, isOrdered: true, at: wall)
            return .updated(decision.result)
        case .script(let isReadOnly, _):
            let outcome = try execute(
                script: operand, isReadOnly: isReadOnly, forKey: key, in: slot, executionGuard, at: wall,
                waking: &woken)
            guard let outcome else { return nil }
            if !outcome.writes.isEmpty { noteOwnWrite(in: slot, mayRemove: true, isOrdered: true, at: wall) }
            return .decided(outcome.answers)
        }
    }

    private func answer(
        forKey key: Span<UInt8>, _ fingerprint: KeyFingerprint, from source: ReadSource, at wall: WallTime
    ) -> CacheAnswer? {
        guard replica.servesUsers, Replica.isValid(keyByteCount: key.count) else { return nil }
        var form: StoredForm?
        let result = read(key, fingerprint, from: source, at: wall) { metadata, stored, _ in
            form = StoredForm(metadata: metadata, copying: stored)
        }
        guard result == .found || result == .missing else { return nil }
        return form.map { replica.answer(from: $0, ofKey: key, at: wall) } ?? .missing
    }

    private func answer(
        _ rule: UpdateRule, operand: Span<UInt8>, forKey key: Span<UInt8>, _ fingerprint: KeyFingerprint,
        _ concern: WriteConcern, at wall: WallTime, waking woken: inout [Outbox]
    ) -> CacheAnswer? {
        var decision = decision(rule, at: wall)
        do throws(OperationFailure) {
            let isDecided = try execute(
                &decision, operand: operand, forKey: key, fingerprint, concern, waking: &woken)
            return isDecided ? .updated(decision.result) : nil
        } catch {
            return .failed(error)
        }
    }

    /// Executes an update, and leaves its result in `decision`; returns `false` when it has done nothing.
    package func execute(
        _ decision: inout UpdateDecision, operand: Span<UInt8>, forKey key: Span<UInt8>,
        _ fingerprint: KeyFingerprint, _ concern: WriteConcern, waking woken: inout [Outbox]
    ) throws(OperationFailure) -> Bool {
        guard !concern.demandsOwners, replica.servesUsers else { return false }
        let (slot, isRead) = (fingerprint.slot, decision.rule.isRead)
        let isOrdered =
            isRead
            ? concern == .one || !replica.readable.contains(slot) || !replica.isSynced(slot)
            : Self.isOrdered(concern) || !decision.rule.isBlind || decision.rule.labelling != .none
        guard
            try execute(
                &decision, operand: operand, forKey: key, fingerprint, ExecutionGuard(isOrdered: isOrdered),
                waking: &woken)
        else { return false }
        if !isRead {
            noteOwnWrite(
                in: slot, mayRemove: decision.rule.mayRemove, isOrdered: isOrdered, at: decision.wall)
        }
        return true
    }

    /// Executes a blind store whose expiry, if any, is in the future; it reads no entry, and returns `nil` when
    /// it has done nothing.
    ///
    /// It is static because making an executor, or a closure that captures one, retains the replica; see `gridbench sessions`.
    package static func store(
        _ value: Span<UInt8>, forKey key: Span<UInt8>, _ fingerprint: KeyFingerprint, expiry: WallTime?,
        _ concern: WriteConcern, in replica: Replica, at wall: WallTime, waking woken: inout [Outbox]
    ) throws(OperationFailure) -> Version? {
        let (slot, isOrdered) = (fingerprint.slot, isOrdered(concern))
        guard !concern.demandsOwners, replica.servesUsers,
            admits(key, in: slot, isOrdered: isOrdered, isWrite: true, replica, at: wall)
        else { return nil }
        let directWrite = beginWrite(ifLeaving: replica)
        defer { if let directWrite { replica.directWrites.end(directWrite) } }
        @inline(__always)
        func store(_ stamp: ShardedStore.Stamping) throws(OperationFailure) -> Version? {
            try Self.store(
                value, forKey: key, fingerprint, expiry: expiry, in: replica, at: wall, stamp: stamp)
        }
        // A closure that captures only one object is called without a thunk.
        let stored =
            try isOrdered
            ? store { stamp($0, in: $1, ExecutionGuard(), replica, at: $2) }
            : store { stamp($0, in: $1, .unordered, replica, at: $2) }
        guard let version = stored else { return nil }
        // Checked after the entry is stored, so that a member which joins later gets the entry from the store.
        if !replica.slots.isAlone {
            try replica.replicate(version, nil, ofKey: key, in: slot, waking: &woken)
            Executor(replica).noteOwnWrite(in: slot, mayRemove: false, isOrdered: isOrdered, at: wall)
        }
        replica.commit(version, ofKey: key, in: slot, as: .stored)
        return version
    }

    @inline(__always)
    private static func store(
        _ value: Span<UInt8>, forKey key: Span<UInt8>, _ fingerprint: KeyFingerprint, expiry: WallTime?,
        in replica: Replica, at wall: WallTime, stamp: ShardedStore.Stamping
    ) throws(OperationFailure) -> Version? {
        do throws(StoreError) {
            return try replica.store.store(
                value, forKey: key, fingerprint, expiry: expiry, at: wall, stamp: stamp)?.version
        } catch {
            throw OperationFailure(error)
        }
    }

    /// Counts a write among the direct writes if the node is leaving, so that its ``Departure`` waits for the write.
    @inline(__always)
    private static func beginWrite(ifLeaving replica: Replica) -> UInt64? {
        _slowPath(replica.isLeaving) ? replica.directWrites.begin() : nil
    }

    /// Whether the primary has to stamp a blind write of this concern.
    @inline(__always)
    private static func isOrdered(_ concern: WriteConcern) -> Bool {
        concern != .local && !PlantedDefect.unorderedWrite.isPlanted
    }

    @inline(__always)
    private static func stamp(
        _ key: Span<UInt8>, in slot: KeySlot, _ executionGuard: ExecutionGuard, _ replica: Replica,
        at wall: WallTime
    ) -> Version? {
        guard executionGuard.obstacle(to: .blindWrite, ofKey: key, in: slot, at: replica) == nil else {
            return nil
        }
        replica.endAbsence(ofKey: key, in: slot)
        return replica.nextVersion(at: wall)
    }

    @inline(never)
    private func noteOwnWrite(in slot: KeySlot, mayRemove: Bool, isOrdered: Bool, at wall: WallTime) {
        if !isOrdered { replica.recentWrites.noteUnordered(in: slot, at: wall) }
        // The slot may just have moved to another member; reads then have to go to its primary.
        replica.recentWrites.noteWrite(
            in: slot, isHeldHere: replica.owns(slot), mayRemove: mayRemove,
            at: wall)
    }

    // MARK: For users and peers

    /// Hands what this node holds of a key to `body`, with the length of the whole value if the bytes are only `part` of it.
    ///
    /// What `body` was given counts only if the result is ``ReadResult/found``.
    @inline(__always)
    func read(
        _ key: Span<UInt8>, _ fingerprint: KeyFingerprint, from source: ReadSource, part: ValuePart = .whole,
        _ executionGuard: ExecutionGuard = ExecutionGuard(), at wall: WallTime,
        _ body: (EntryMetadata, _ stored: Span<UInt8>, _ wholeByteCount: Int?) -> Void
    ) -> ReadResult {
        let (slot, store) = (fingerprint.slot, replica.store)
        var (executionGuard, isOrdered) = (executionGuard, false)
        switch source {
        case .owners:
            guard replica.owns(slot) else { return .unsettled }
            executionGuard = .unordered
        case .primary: break
        case .ordered:
            // A change will depend on this read, so it waits for a refill as a change does.
            guard replica.noteAttempt(onKey: key) else { return .obstructed(.again) }
            isOrdered = true
        }
        if let obstacle = executionGuard.obstacle(toReadOf: key, in: slot, isOrdered: isOrdered, at: replica)
        {
            return .obstructed(obstacle)
        }
        // Read before the store, so that an entry which a handoff delivers in between is not reported as missing.
        let (isSynced, isWhole) = (replica.isSynced(slot), part.isWhole)
        var held: Version?
        var isHeld =
            !isWhole
            && store.visitEntry(forKey: key, fingerprint, part: part, at: wall) { bytes, outline in
                held = outline.version
                let encoding: EntryMetadata.Encoding = outline.kind.map { .collection($0) } ?? .raw
                body(
                    EntryMetadata(version: outline.version, expiry: outline.expiry, encoding: encoding),
                    bytes,
                    outline.byteCount)
            }
        if !isHeld {
            isHeld = store.visitStoredEntry(
                forKey: key, fingerprint, readAt: isWhole ? wall : nil, extent: .visible(at: wall)
            ) {
                held = $0.version
                body($0, $1, nil)
            }
        }
        let lacksEntry =
            isOrdered
            && replica.losses.mayHide(key, heldAs: isHeld ? held : nil, in: slot, of: store)
        if let obstacle = executionGuard.obstacle(
            toReadOf: key, in: slot, isOrdered: isOrdered, lacksEntry: lacksEntry, at: replica)
        {
            return .obstructed(obstacle)
        }
        return isHeld ? .found : isSynced || isOrdered ? .missing : .unsettled
    }

    /// Makes the state for one execution of an update.
    @inline(__always)
    package func decision(_ rule: UpdateRule, at wall: WallTime) -> UpdateDecision {
        UpdateDecision(
            rule, at: wall,
            maximumValueByteCount: replica.store.configuration.maximumValueByteCount)
    }

    /// Applies an update and replicates it, if it can be answered at once; otherwise returns `false`, having done nothing.
    @inline(__always)
    func execute(
        _ decision: inout UpdateDecision, operand: Span<UInt8>, forKey key: Span<UInt8>,
        _ fingerprint: KeyFingerprint, _ executionGuard: ExecutionGuard, waking woken: inout [Outbox]
    ) throws(OperationFailure) -> Bool {
        let (slot, rule) = (fingerprint.slot, decision.rule)
        guard
            Self.admits(
                key, in: slot, isOrdered: executionGuard.isOrdered, isWrite: !rule.isRead, replica,
                at: decision.wall),
            rule.operates || !rule.stores || operand.count <= replica.store.maximumValueByteCount(forKey: key)
        else { return false }
        if rule.sparesLock { try spareLock(key, fingerprint, at: decision.wall) }
        let directWrite = Self.beginWrite(ifLeaving: replica)
        defer { if let directWrite { replica.directWrites.end(directWrite) } }
        if case .some(let expiry) = decision.expiryOfBlindStore {
            let version = try Self.store(
                operand, forKey: key, fingerprint, expiry: expiry, in: replica, at: decision.wall
            ) {
                Self.stamp($0, in: $1, executionGuard, replica, at: $2)
            }
            guard let version else { return false }
            decision.conclude(storing: version)
        } else if try decide(
            &decision, operand: operand, forKey: key, fingerprint, executionGuard, within: nil)
            != nil
        {
            return false
        }
        guard let version = decision.written else { return true }
        // Checked after the entry is stored, so that a member which joins later gets the entry from the store.
        if !replica.slots.isAlone {
            try replica.replicate(version, decision.delta, ofKey: key, in: slot, waking: &woken)
        }
        replica.commit(version, ofKey: key, in: slot, as: decision.effect)
        return true
    }

    /// Throws if the key was taken like a lock.
    ///
    /// The check need not be atomic with the update: a client that releases a lock has taken it before.
    private func spareLock(_ key: Span<UInt8>, _ fingerprint: KeyFingerprint, at wall: WallTime)
        throws(OperationFailure)
    {
        if EntryInspection(of: replica.store).holdsClaim(key, fingerprint, at: wall) { throw .sparedLock }
    }

    /// Runs a script on one key and replicates its write, if it can be answered at once; otherwise returns `nil`.
    func execute(
        script: Span<UInt8>, isReadOnly: Bool, forKey key: Span<UInt8>, in slot: KeySlot,
        _ executionGuard: ExecutionGuard,
        at wall: WallTime, waking woken: inout [Outbox]
    ) throws(OperationFailure) -> TransactionExecutor.Outcome? {
        let directWrite = isReadOnly || replica.slots.isAlone ? nil : replica.directWrites.begin()
        defer { directWrite.map(replica.directWrites.end) }
        guard Self.admits(key, in: slot, isOrdered: true, isWrite: !isReadOnly, replica, at: wall),
            case .success(let outcome) = try ScriptExecutor(
                replica: replica, executionGuard: executionGuard, wall: wall
            )
            .execute(script, isReadOnly: isReadOnly, on: [[UInt8](copying: key)], in: slot)
        else { return nil }
        if let write = outcome.writes.first, !replica.slots.isAlone {
            try replica.replicate(write.version, write.delta, ofKey: key, in: slot, waking: &woken)
        }
        return outcome
    }

    /// Whether the fast path may try a request; a data plane has to report invalid keys, and to delay answers
    /// under back-pressure.
    @inline(__always)
    private static func admits(
        _ key: Span<UInt8>, in slot: KeySlot, isOrdered: Bool, isWrite: Bool, _ replica: Replica,
        at wall: WallTime
    ) -> Bool {
        (isOrdered
            ? replica.primaryState.confirmed.contains(slot)
                || !isWrite && replica.primaryState.upToDate.contains(slot)
            : replica.owns(slot))
            && Replica.isValid(keyByteCount: key.count)
            && (!isWrite || _fastPath(!replica.backPressure.isPossible(at: wall))
                || replica.backPressure.percentage(in: slot, replica.ownership, at: wall) == 0)
    }

    /// Applies an update under its shard lock, and then notifies this node's watchers and blocked clients of the key.
    @inline(__always)
    func apply(
        _ decision: inout UpdateDecision, operand: Span<UInt8>, forKey key: Span<UInt8>,
        _ fingerprint: KeyFingerprint, _ executionGuard: ExecutionGuard
    ) throws(OperationFailure) -> ExecutionGuard.Obstacle? {
        if decision.rule.sparesLock { try spareLock(key, fingerprint, at: decision.wall) }
        let obstacle = try decide(
            &decision, operand: operand, forKey: key, fingerprint, executionGuard, within: nil)
        if let version = decision.written {
            replica.commit(version, ofKey: key, in: fingerprint.slot, as: decision.effect)
        }
        return obstacle
    }

    /// Applies an update without notifying anybody, which must not happen under a shard lock.
    @inline(__always)
    func decide(
        _ decision: inout UpdateDecision, operand: Span<UInt8>, forKey key: Span<UInt8>,
        _ fingerprint: KeyFingerprint, _ executionGuard: ExecutionGuard, within holding: HeldShard?
    ) throws(OperationFailure) -> ExecutionGuard.Obstacle? {
        let (store, rule, wall, slot) = (replica.store, decision.rule, decision.wall, fingerprint.slot)
        var obstacle: ExecutionGuard.Obstacle? = .again
        do throws(StoreError) {
            if case .operate(let isRead) = rule.action {
                obstacle = try operate(
                    &decision, isRead: isRead, operand, forKey: key, fingerprint, executionGuard,
                    within: holding)
            } else if case .none = rule.labelling {
                // An operand that is too long for an edit is an outcome, not a failure.
                _ = try store.update(
                    forKey: key, fingerprint, at: wall,
                    newValue: rule.stores
                        ? operand : operand.extracting(first: store.configuration.maximumValueByteCount),
                    readsValue: rule.readsValue, compresses: rule.stores, within: holding
                ) { change(&decision, ofKey: key, in: slot, $0, $1, operand, executionGuard, &obstacle) }
                if decision.written == nil {
                    noteUnchanged(rule, ofKey: key, fingerprint, at: wall, within: holding)
                }
            } else {
                try LabelledEntries(of: store).update(
                    forKey: key, fingerprint, at: wall, operand: operand,
                    seesKept: rule.labelling == .leasing, within: holding
                ) { change(&decision, ofKey: key, in: slot, $0, $1, operand, executionGuard, &obstacle) }
            }
        } catch {
            throw OperationFailure(error)
        }
        return obstacle
    }

    @inline(__always)
    private func change(
        _ decision: inout UpdateDecision, ofKey key: Span<UInt8>, in slot: KeySlot, _ held: EntryMetadata?,
        _ value: Span<UInt8>?, _ operand: Span<UInt8>, _ executionGuard: ExecutionGuard,
        _ obstacle: inout ExecutionGuard.Obstacle?
    ) -> EntryChange {
        let (isBlind, wall) = (decision.rule.isBlind, decision.wall)
        let lacksEntry =
            !isBlind && replica.losses.mayHide(key, heldAs: held?.version, in: slot, of: replica.store)
            && !(PlantedDefect.skippedTombstone.isPlanted && decision.rule.action == .delete)
        obstacle = executionGuard.obstacle(
            to: isBlind ? .blindWrite : .conditionalWrite, ofKey: key, in: slot, held: held?.version,
            lacksEntry: lacksEntry, at: replica)
        guard obstacle == nil else { return .none }
        let change = decision.decide(held: held, value: value, operand: operand) {
            replica.nextVersion(at: wall)
        }
        if decision.effect.isVisible { replica.endAbsence(ofKey: key, in: slot) }
        return change
    }

    /// Does for an update that has changed nothing what a write would have done.
    @inline(never)
    private func noteUnchanged(
        _ rule: UpdateRule, ofKey key: Span<UInt8>, _ fingerprint: KeyFingerprint, at wall: WallTime,
        within holding: HeldShard?
    ) {
        if rule.editsBits {
            ValueExpansion(in: replica.store).expand(key, fingerprint, at: wall, within: holding)
        }
        // A counter at its bound must not be evicted as idle while it refuses requests.
        guard rule.boundsCounter else { return }
        replica.store.visitStoredEntry(
            forKey: key, fingerprint, readAt: wall, extent: .outline, within: holding
        ) { _, _ in }
    }

    @inline(never)
    private func operate(
        _ decision: inout UpdateDecision, isRead: Bool, _ operand: Span<UInt8>, forKey key: Span<UInt8>,
        _ fingerprint: KeyFingerprint, _ executionGuard: ExecutionGuard, within holding: HeldShard?
    ) throws(StoreError) -> ExecutionGuard.Obstacle? {
        let (wall, slot) = (decision.wall, fingerprint.slot)
        // A transaction reads on the condition of a version, and would take a miss for a conflict.
        let mayMiss = if case .ifVersion = decision.rule.condition { false } else { isRead }
        replica.collections.noteUse()
        var obstacle: ExecutionGuard.Obstacle? = .again
        let report = try CollectionEntries(of: replica.store).operate(
            forKey: key, fingerprint, at: wall, operand: operand, countsAsRead: isRead, within: holding
        ) { head, held, isLive in
            // Like any plain read, a read of a collection may miss an entry that this node has evicted, but not
            // one that it has refused.
            obstacle = executionGuard.obstacle(
                to: isRead ? .read : .conditionalWrite, ofKey: key, in: slot, held: held?.version,
                lacksEntry: mayMiss
                    ? held == nil && replica.slots.isIncomplete(slot)
                    : replica.losses.mayHide(key, heldAs: held?.version, in: slot, of: replica.store),
                at: replica
            )
            guard obstacle == nil else { return nil }
            if isLive { replica.endAbsence(ofKey: key, in: slot) }
            return decision.decide(head, held: held, isLive: isLive) { replica.nextVersion(at: wall) }
        }
        if let report = consume report { decision.conclude(report) }
        return obstacle
    }
}

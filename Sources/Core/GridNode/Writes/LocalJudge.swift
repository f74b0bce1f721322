import GridCollections
package import GridDeterminism
import GridIdentity
import GridPlacement
package import GridReplication
package import GridStore
import GridVersioning

/// Decides a request for one key at once, on the thread of whoever asks, if this node is sure of its copy and needs no other.
///
/// Key and operand are not copied on their way into the store. Where it returns `nil` it has done nothing, and a ``DataPlane``
/// has to carry the request out.
package struct LocalJudge: Sendable {
    package let replica: Replica

    package init(_ replica: Replica) { self.replica = replica }

    // MARK: For users

    /// Answers a request; of a read the caller needs only `part`.
    ///
    /// Outboxes whose flushers must be woken are added to `woken`.
    package func answer(
        _ request: CacheRequest, part: ValuePart = .whole, at wall: WallTime, waking woken: inout [Outbox]
    ) -> CacheAnswer? {
        switch request {
        case .read(let key, .one, nil):
            return replica.localAnswer(forKey: key.span, part: part, at: wall)
        case .orderedRead(let key, watches: false):
            guard replica.servesUsers, Replica.isValid(keyByteCount: key.count),
                let held = held(key.span, in: KeySlot(of: key.span), isThorough: true, at: wall)
            else { return nil }
            return held.form.map { replica.answer(from: $0, ofKey: key.span, at: wall) } ?? .missing
        case .update(let update, let concern):
            let (key, operand) = (update.key, update.operand)
            return answer(
                update.rule, operand: operand.span, forKey: key.span, replica.fingerprint(of: key.span),
                concern, at: wall,
                waking: &woken)
        case .read, .boundedRead, .orderedRead, .transaction:
            return nil
        }
    }

    /// Decides an update, makes it and puts it into the outboxes.
    package func answer(
        _ rule: UpdateRule, operand: Span<UInt8>, forKey key: Span<UInt8>, _ fingerprint: KeyFingerprint,
        _ concern: WriteConcern, at wall: WallTime, waking woken: inout [Outbox]
    ) -> CacheAnswer? {
        guard concern == .one || concern == .local, replica.servesUsers else { return nil }
        let isRead = rule.isRead
        do throws(OperationFailure) {
            if _slowPath(isRead), concern == .local,
                let result = try readOwnCopy(rule, operand: operand, forKey: key, fingerprint, at: wall)
            {
                return .updated(result)
            }
            if rule.isBlind, concern == .local || PlantedDefect.unorderedWrite.isPlanted {
                let update = EntryUpdate(key: [UInt8](copying: key), rule, operand: [UInt8](copying: operand))
                guard let write = try replica.writeLocally(update, concern, at: wall) else { return nil }
                woken += write.wokenOutboxes
                return .updated(UpdateResult(version: write.version))
            }
            var decision = decision(rule, operandByteCount: operand.count, at: wall)
            guard try decide(&decision, operand: operand, forKey: key, fingerprint, waking: &woken) else {
                return nil
            }
            guard !isRead else { return .updated(decision.result) }
            if rule.mayRemove { replica.recentWrites.noteRemoval() }
            // The slot may have gone to somebody else just now, who then has to be read.
            if !replica.owns(fingerprint.slot) { replica.recentWrites.note(fingerprint.slot, at: wall) }
            return .updated(decision.result)
        } catch {
            return .failed(error)
        }
    }

    /// Reads a collection as any owner may; `nil` when others have to be asked.
    @inline(never)
    private func readOwnCopy(
        _ rule: UpdateRule, operand: Span<UInt8>, forKey key: Span<UInt8>, _ fingerprint: KeyFingerprint,
        at wall: WallTime
    ) throws(OperationFailure) -> UpdateResult? {
        let slot = fingerprint.slot
        guard replica.readable.contains(slot), replica.isSettled(slot), replica.collections.isOpen,
            Replica.isValid(keyByteCount: key.count)
        else { return nil }
        var decision = decision(rule, operandByteCount: operand.count, at: wall)
        _ = try make(&decision, operand: operand, forKey: key, fingerprint) { _, _, _ in true }
        return decision.result
    }

    // MARK: For users and peers

    /// What the primary holds of a key; with `isThorough`, only if no other owner can hold more.
    func held(_ key: Span<UInt8>, in slot: KeySlot, isThorough: Bool, at wall: WallTime) -> ReplicaAnswer? {
        guard replica.primacy.confirmed.contains(slot) else { return nil }
        let held = replica.answer(forKey: key, in: slot, readAt: wall)
        if case .nothing(let isSettled) = held {
            guard isThorough ? !replica.store.hasEvicted(near: slot) || replica.slots.isAlone : isSettled
            else { return nil }
        }
        return replica.primacy.confirmed.contains(slot) ? held : nil
    }

    /// An update that is yet to be decided.
    @inline(__always)
    func decision(_ rule: UpdateRule, operandByteCount: Int, at wall: WallTime) -> UpdateDecision {
        UpdateDecision(
            rule, operandByteCount: operandByteCount, at: wall,
            maximumValueByteCount: replica.store.configuration.maximumValueByteCount)
    }

    /// Decides an update of concern `one`; returns `false` when its answer would have to be held back, or `deadline` has passed.
    func decide(
        _ decision: inout UpdateDecision, operand: Span<UInt8>, forKey key: Span<UInt8>,
        _ fingerprint: KeyFingerprint, before deadline: HybridTimestamp = HybridTimestamp(packed: .max),
        waking woken: inout [Outbox]
    ) throws(OperationFailure) -> Bool {
        let (slot, primacy, rule) = (fingerprint.slot, replica.primacy, decision.rule)
        var (operates, isRead) = (false, false)
        if case .operate(let reads) = rule.action { (operates, isRead) = (true, reads) }
        guard primacy.confirmed.contains(slot), Replica.isValid(keyByteCount: key.count),
            operates
                ? replica.collections.isOpen
                : !rule.stores || operand.count <= replica.store.maximumValueByteCount(forKey: key),
            isRead
                || replica.backPressure.percentage(in: slot, replica.ownership, at: decision.wall) == 0
        else { return false }
        let isMade = try make(&decision, operand: operand, forKey: key, fingerprint) { _, _, lacksEntry in
            primacy.confirmed.contains(slot) && (!primacy.mayBeHeld || rule.isBlind)
                && (deadline.packed == .max || replica.clock.latest < deadline)
                && (!lacksEntry || replica.slots.isAlone) && (isRead || !replica.locks.mayHold(key))
        }
        guard let version = decision.written else { return isMade }
        replica.commit(version, ofKey: key, in: slot, as: decision.effect)
        // Asked after the entry was stored: whoever joins later finds it there.
        guard !replica.slots.isAlone else { return true }
        var write = replica.acceptedWrite(ofKey: key, version: version, in: slot, carried: nil)
        write.delta = decision.delta
        let outboxes = try replica.replicate(write, key: [UInt8](copying: key), to: write.owners)
        if !outboxes.isEmpty { woken += outboxes }
        return true
    }

    /// Decides an update within the lock of its shard and stores the result; returns `false` when that is not permitted.
    @inline(__always)
    func make(
        _ decision: inout UpdateDecision, operand: Span<UInt8>, forKey key: Span<UInt8>,
        _ fingerprint: KeyFingerprint,
        if isPermitted: OrderJudge.Permission
    ) throws(OperationFailure) -> Bool {
        let (store, rule, wall) = (replica.store, decision.rule, decision.wall)
        if case .operate(let isRead) = rule.action {
            return try operate(
                &decision, isRead: isRead, operand: operand, forKey: key, fingerprint, if: isPermitted)
        }
        guard case .none = rule.labelling else {
            return try makeLabelled(&decision, operand: operand, forKey: key, fingerprint, if: isPermitted)
        }
        var isMade = false
        do throws(StoreError) {
            // An operand that is too long for an edit is an outcome, not a failure.
            _ = try store.update(
                forKey: key, fingerprint, at: wall,
                newValue: rule.stores
                    ? operand : operand.extracting(first: store.configuration.maximumValueByteCount),
                readsValue: rule.readsValue, compresses: rule.stores
            ) { held, value in
                guard
                    let change = change(
                        &decision, of: key, held, value, in: fingerprint.slot, if: isPermitted)
                else { return .none }
                isMade = true
                return change
            }
        } catch {
            throw OperationFailure(error)
        }
        return isMade
    }

    /// `nil` when a decision is not permitted.
    @inline(__always)
    private func change(
        _ decision: inout UpdateDecision, of key: Span<UInt8>, _ held: EntryMetadata?, _ value: Span<UInt8>?,
        in slot: KeySlot, if isPermitted: OrderJudge.Permission
    ) -> EntryChange? {
        let wall = decision.wall
        let lacksEntry = held == nil && !decision.rule.isBlind && replica.store.hasEvicted(near: slot)
        guard isPermitted(key, held?.version, lacksEntry) else { return nil }
        let change = decision.decide(held: held, value: value) { replica.nextVersion(at: wall) }
        if decision.effect.isVisible { replica.endAbsence(ofKey: key, in: slot) }
        return change
    }

    @inline(never)
    private func operate(
        _ decision: inout UpdateDecision, isRead: Bool, operand: Span<UInt8>, forKey key: Span<UInt8>,
        _ fingerprint: KeyFingerprint,
        if isPermitted: OrderJudge.Permission
    ) throws(OperationFailure) -> Bool {
        let (store, wall) = (replica.store, decision.wall)
        replica.collections.noteUse()
        var isMade = false
        do throws(StoreError) {
            let report = try CollectionEntries(of: store).operate(
                forKey: key, fingerprint, at: wall, operand: operand, countsAsRead: isRead
            ) { head, held, isLive in
                // Like any plain read, one of a collection may miss what was evicted here, but not what was refused.
                let slot = fingerprint.slot
                isMade = isPermitted(
                    key, held?.version,
                    held == nil && (isRead ? replica.slots.isIncomplete(slot) : store.hasEvicted(near: slot)))
                guard isMade else { return nil }
                if isLive { replica.endAbsence(ofKey: key, in: fingerprint.slot) }
                return decision.decide(head, held: held, isLive: isLive) { replica.nextVersion(at: wall) }
            }
            if let report = consume report { decision.conclude(report) }
        } catch {
            throw OperationFailure(error)
        }
        return isMade
    }

    @inline(never)
    private func makeLabelled(
        _ decision: inout UpdateDecision, operand: Span<UInt8>, forKey key: Span<UInt8>,
        _ fingerprint: KeyFingerprint, if isPermitted: OrderJudge.Permission
    ) throws(OperationFailure) -> Bool {
        let (store, rule, wall) = (replica.store, decision.rule, decision.wall)
        var isMade = false
        do throws(StoreError) {
            try LabelledEntries(of: store).update(
                forKey: key, fingerprint, at: wall, operand: operand, seesKept: rule.labelling == .leasing
            ) { held, value in
                guard
                    let change = change(
                        &decision, of: key, held, value, in: fingerprint.slot, if: isPermitted)
                else { return .none }
                isMade = true
                return change
            }
        } catch {
            throw OperationFailure(error)
        }
        return isMade
    }
}

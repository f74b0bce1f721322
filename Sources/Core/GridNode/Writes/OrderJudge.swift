import GridCollections
import GridDeterminism
import GridIdentity
import GridReplication
import GridStore
import GridVersioning

/// Decides changes against the entries that this node holds, once it may, and says what the entry node gets of them.
struct OrderJudge: Sendable {
    /// A write that was decided here, and has yet to be replicated.
    struct DecidedWrite: Sendable {
        /// The step of the transaction that made it; 0 for an update.
        let step: Int
        let key: [UInt8]
        let write: Replica.AcceptedWrite
    }

    /// How an update or a transaction was decided here.
    struct Ruling: Sendable {
        let answer: CacheAnswer
        /// In the order in which they were made.
        let writes: [DecidedWrite]
    }

    /// Says within the lock of a key's shard whether a decision may be made on the version that is `held`.
    ///
    /// It `lacksEntry` if it depends on one that may have been evicted.
    typealias Permission = (_ key: Span<UInt8>, _ held: Version?, _ lacksEntry: Bool) -> Bool

    /// What came of trying to decide an order here.
    enum Verdict: Sendable {
        case made(Ruling)
        case read(OrderAnswer)
        /// Other members have to be asked first.
        case needs(WitnessPoll.Reason)
        /// Nothing was done.
        case refused(OrderAnswer)
        /// Nothing was done, because a transaction over several primaries has locked a key.
        case locked

        fileprivate static var busy: Verdict { .made(Ruling(answer: SlotTransaction.busyAnswer, writes: [])) }
    }

    private let replica: Replica
    private var store: ShardedStore { replica.store }
    private var primacy: Primacy { replica.primacy }

    /// How long a lock lasts: so much shorter than the write timeout that a change which waits for it still succeeds.
    private let lockTime: Duration
    private let writeTimeout: Duration

    init(replica: Replica, writeTimeout: Duration = DataPlaneConfiguration().writeTimeout) {
        self.replica = replica
        self.writeTimeout = writeTimeout
        lockTime = PlantedDefect.endlessLock.isPlanted ? .seconds(3_600) : writeTimeout * 2 / 3
    }

    /// Decides an order if this node is sure of its copy, or has just polled the witnesses.
    func judge(_ order: borrowing Order, after findings: WitnessPoll.Findings?, at now: Moment)
        throws(OperationFailure) -> Verdict
    {
        guard case .transaction(let transaction) = order.decision, let locking = transaction.locking else {
            return try judgeUnlessLocked(order, after: findings, at: now)
        }
        guard !primacy.hasResigned else { return .refused(.notPrimary) }
        let (locks, keys) = (replica.locks, transaction.keys + locking.keys)
        var verdict = Verdict.made(
            Ruling(answer: .decided(transaction.steps.map { _ in .missing }), writes: []))
        let takesLocks = locking.act == .attempt || locking.act == .wait
        // The former primary may have granted the lock, and a second one here would hold up the commit of its holder.
        if takesLocks, findings == nil, !isConfirmed(order) { return .needs(.takeover) }
        // A waiter renews its lock with its next attempt. Those of a crashed coordinator must not add up their times.
        let end = (locking.act == .wait ? order.beganAt : now.instant) + lockTime
        if takesLocks,
            !locks.take(keys, for: locking.holder, waitingSince: order.beganAt, until: end, at: now.instant)
        {
            return locking.act == .wait ? .locked : .busy
        }
        if locking.act != .release { verdict = try judgeUnlessLocked(order, after: findings, at: now) }
        guard case .made(let ruling) = verdict else { return verdict }
        // Without its locks a read may have seen a later transaction than those at the other primaries.
        if locking.mayDecline, !transaction.isUpdate,
            !locks.areUndisturbed(transaction.keys, for: locking.holder)
        {
            verdict = .busy
        }
        if locking.releasesKeys || takesLocks && ruling.answer == .decided(nil) {
            locks.release(keys, of: locking.holder, at: now.instant)
        }
        return verdict
    }

    private func judgeUnlessLocked(
        _ order: borrowing Order, after findings: WitnessPoll.Findings?, at now: Moment
    )
        throws(OperationFailure) -> Verdict
    {
        guard !primacy.hasResigned else { return .refused(.notPrimary) }
        if order.terms.deadline.packed != .max { _ = replica.clock.stamp(at: now.wall) }
        // Asked once without the lock, so that no value is compressed in vain.
        var obstacle = obstacle(to: order, after: findings, lacking: nil, at: now)
        if let obstacle { return obstacle }
        let (order, earlierAttempt) = (copy order, EarlierAttempt(of: order, at: replica))
        let notesCovered = findings != nil && order.decision.isUpdate
        func isPermitted(_ key: Span<UInt8>, held: Version?, lacksEntry: Bool) -> Bool {
            obstacle = self.obstacle(
                to: order, after: findings, lacking: lacksEntry ? [UInt8](copying: key) : nil, at: now)
            if obstacle == nil, let earlierAttempt,
                earlierAttempt.mayHaveWritten(held)
                    || earlierAttempt.mayHaveWritten(primacy.covered.version(ofKey: key))
            {
                obstacle = .refused(.inDoubt)
            }
            if obstacle == nil, notesCovered, let held { noteCovered(held, ofKey: key, at: now) }
            return obstacle == nil
        }
        let ruling: Ruling?
        switch order.decision {
        case .update(let update):
            ruling = try decide(update, at: now.wall, if: isPermitted)
        case .transaction(let transaction):
            guard hasRoom(for: transaction) else { throw .outOfMemory }
            let isValidated =
                transaction.locking.map {
                    $0.act == .commit && replica.locks.holdsAll(of: $0.keys, for: $0.holder, at: now.instant)
                } ?? false
            let limit =
                order.isForUser
                ? SlotTransaction.maximumAnswerByteCount : store.configuration.maximumValueByteCount
            ruling = decide(
                transaction, at: now.wall, maximumAnswerByteCount: limit, isValidated: isValidated,
                asksForEachKey: earlierAttempt != nil || notesCovered, if: isPermitted)
        case .read(let key, let isThorough):
            let absentSince = order.terms.watches ? watchAbsence(of: key, in: order.slot, at: now.wall) : nil
            let (marks, held) = (
                replica.kinship.marks, replica.answer(forKey: key.span, in: order.slot, readAt: now.wall)
            )
            let lacksEntry = isThorough && held.form == nil && store.hasEvicted(near: order.slot)
            guard isPermitted(key.span, held: nil, lacksEntry: lacksEntry) else {
                return obstacle ?? .refused(.again)
            }
            guard isThorough || held != .nothing(isSettled: false) else { return .read(.unsettled) }
            let isOld = held.form.map { replica.kinship.isOld($0.metadata.version, at: now.wall) } ?? false
            return .read(.read(held.form, marks: isOld ? marks : [], absentSince: absentSince))
        }
        return ruling.map(Verdict.made) ?? obstacle ?? .refused(.again)
    }

    /// Whether a transaction is admitted as a whole; one with several primaries is asked about when it locks, and then commits at all.
    private func hasRoom(for transaction: SlotTransaction) -> Bool {
        let admission = Admission(of: store)
        guard admission.isSelective else { return true }
        if let locking = transaction.locking {
            return locking.act != .attempt
                || locking.keys.allSatisfy { admission.hasRoom(for: $0.count, in: KeySpace(of: $0.span)) }
        }
        var byteCount = 0
        return transaction.steps.filter(\.mayGrow).allSatisfy { step in
            byteCount += step.byteCount
            if case .update(let update) = step, case .edit(.overwrite(_, let offset)) = update.value {
                byteCount += min(offset, store.configuration.maximumValueByteCount)
            }
            return admission.hasRoom(for: byteCount, in: KeySpace(of: step.key.span))
        }
    }

    /// The stamp of the key's absence; `nil` when it has a live entry, whose version serves instead.
    private func watchAbsence(of key: [UInt8], in slot: KeySlot, at wall: WallTime) -> HybridTimestamp? {
        guard store.metadata(forKey: key.span, in: slot)?.isLive(at: wall) != true else { return nil }
        replica.audience.join()
        return replica.watchedAbsences.watch(key, in: slot, now: replica.clock.stamp(at: wall))
    }

    /// `lacking`: a key on which the order depends, and whose entry may have been evicted.
    private func obstacle(
        to order: borrowing Order, after findings: WitnessPoll.Findings?, lacking: [UInt8]?, at now: Moment
    ) -> Verdict? {
        if replica.clock.latest > order.terms.deadline, order.decision.isUpdate,
            !PlantedDefect.lateOrder.isPlanted
        {
            return .refused(.again)
        }
        if primacy.isHeld(at: now.instant), order.decision.isUpdate, !order.decision.isBlind {
            return .refused(.again)
        }
        if !replica.locks.isEmpty, order.decision.isUpdate || order.decision.isTransaction,
            order.decision.isTransaction || !PlantedDefect.ignoredLock.isPlanted,
            replica.locks.blocksAny(
                of: order.decision.keys, against: order.decision.locking?.holder ?? 0, at: now.instant)
        {
            return .locked
        }
        if let findings {
            let hasLostEntry = lacking.map(findings.expectedKeys.contains) ?? false
            return primacy.goes(by: findings.ownership) && !hasLostEntry ? nil : .refused(.again)
        }
        guard isConfirmed(order) else { return .needs(.takeover) }
        guard lacking != nil, !replica.slots.isAlone, !PlantedDefect.trustedMiss.isPlanted else { return nil }
        if PlantedDefect.skippedTombstone.isPlanted, order.decision.isRepeatable { return nil }
        return .needs(.eviction)
    }

    private func isConfirmed(_ order: borrowing Order) -> Bool {
        guard !PlantedDefect.hastyTakeover.isPlanted else { return true }
        guard case .transaction(let transaction) = order.decision else {
            return primacy.confirmed.contains(order.slot)
        }
        return transaction.slots.allSatisfy(primacy.confirmed.contains)
    }

    /// The key is about to be changed; what another member has just written may be the first attempt of an order that is yet to come.
    private func noteCovered(_ held: Version, ofKey key: Span<UInt8>, at now: Moment) {
        guard held.origin != replica.origin, now.wall < held.timestamp.wall + writeTimeout * 2 else { return }
        primacy.covered.note(held, ofKey: key, until: now.instant + writeTimeout)
    }

    /// The entries that a ruling made, as far as they fit into one answer; of the others the entry node drops what is older.
    func copies(of ruling: Ruling, for order: borrowing Order) -> [OrderedCopy] {
        let (decision, takesDeltas) = (order.decision, order.terms.takesDeltas)
        var room = 2 * store.configuration.maximumValueByteCount - ruling.answer.valueByteCount
        var copiedKeys = OrderedKeyMap<Bool>()
        // The first change of a key brings all that follow.
        return ruling.writes.filter { copiedKeys.insert(true, forKey: $0.key) }.map { made in
            var copy: OrderedCopy?
            store.visitStoredEntry(
                forKey: made.key.span, in: made.write.slot, extent: made.write.delta.extent
            ) {
                metadata, stored in
                if metadata.version == made.write.version, metadata.encoding == .raw, !metadata.isTombstone,
                    case .store = decision.update(atStep: made.step)?.value
                {
                    copy = OrderedCopy(step: made.step, metadata: metadata, bytes: nil)
                    return
                }
                if takesDeltas, metadata.version == made.write.version, let delta = made.write.delta,
                    delta.canBeTaken(from: metadata, storedByteCount: stored.count)
                {
                    copy = OrderedCopy(
                        step: made.step,
                        metadata: EntryMetadata(version: metadata.version, expiry: metadata.expiry),
                        bytes: [UInt8](copying: stored.extracting(delta.range)), delta: delta)
                    return
                }
                guard stored.count <= room else { return }
                room -= stored.count
                copy = OrderedCopy(
                    step: made.step, metadata: metadata,
                    bytes: StoredForm(metadata: metadata, copying: stored).bytes)
            }
            return copy
                ?? OrderedCopy(
                    step: made.step, metadata: .tombstone(version: made.write.version.predecessor), bytes: [])
        }
    }

    // MARK: Deciding

    /// Decides an update and makes it; returns `nil`, having done nothing, when that is not permitted.
    func decide(
        _ update: EntryUpdate, at wall: WallTime, if isPermitted: Permission = { _, _, _ in true }
    ) throws(OperationFailure) -> Ruling? {
        let operand = update.operand
        let judge = LocalJudge(replica)
        var decision = judge.decision(update.rule, operandByteCount: operand.count, at: wall)
        let fingerprint = store.fingerprint(of: update.key.span)
        guard
            try judge.make(
                &decision, operand: operand.span, forKey: update.key.span, fingerprint, if: isPermitted)
        else { return nil }
        let answer = CacheAnswer.updated(decision.result)
        return Ruling(
            answer: answer,
            writes: decision.written.map {
                [write(of: update.key, $0, delta: decision.delta, step: 0, decision.effect)]
            } ?? [])
    }

    /// Carries out a transaction with no other write in between; returns `nil`, having done nothing, when that is not permitted.
    ///
    /// A step that fails changes nothing; the others are carried out all the same. The answer has hardly more than
    /// `maximumAnswerByteCount` bytes of values.
    func decide(
        _ transaction: SlotTransaction, at wall: WallTime, maximumAnswerByteCount: Int,
        isValidated: Bool = false, asksForEachKey: Bool = false,
        if isPermitted: Permission = { _, _, _ in true }
    ) -> Ruling? {
        if Decision.transaction(transaction).needsCollections { replica.collections.noteUse() }
        var course = TransactionCourse(
            transaction, watching: replica.watchedAbsences, validatedIn: isValidated ? store : nil, at: wall,
            maximumValueByteCount: store.configuration.maximumValueByteCount,
            maximumAnswerByteCount: maximumAnswerByteCount)
        // Once a step has been taken it is too late to find that a later one lacks its entry.
        let mayLack = transaction.slots.contains(where: store.hasEvicted)
        let consulted = mayLack ? Decision.transaction(transaction).consultedKeys : []
        let looks = (consulted + (asksForEachKey ? transaction.keys : [])).map {
            PlannedUpdate(key: $0, readsValue: false)
        }
        var isAllowed: Bool?
        let failures = JointUpdate(of: store).make(looks + course.plannedUpdates, at: wall) {
            course.conclude($0)
        } decide: { index, held, value in
            if isAllowed != false, index < looks.count {
                let key = looks[index].key
                isAllowed = isPermitted(key.span, held?.version, index < consulted.count && held == nil)
            }
            if isAllowed == nil { isAllowed = isPermitted(Span(), nil, false) }
            guard isAllowed == true, index >= looks.count else { return .none }
            return course.decide(index - looks.count, held: held, value: value) {
                replica.nextVersion(at: wall)
            }
        }
        // Locks without requirements look at no entry.
        guard isAllowed ?? isPermitted(Span(), nil, false) else { return nil }
        let answers = course.answers(
            failures: failures.dropFirst(looks.count).map { $0.map(OperationFailure.init) })
        guard let answers else { return Ruling(answer: .decided(nil), writes: []) }
        let writes = course.written.compactMap { step, version, effect, delta -> DecidedWrite? in
            if case .failed = answers[step] { return nil }
            return write(of: transaction.steps[step].key, version, delta: delta, step: step, effect)
        }
        return Ruling(answer: .decided(answers), writes: writes)
    }

    private func write(
        of key: [UInt8], _ version: Version, delta: ValueDelta? = nil, step: Int, _ effect: ChangeEffect
    ) -> DecidedWrite {
        let slot = KeySlot(of: key.span)
        replica.commit(version, ofKey: key.span, in: slot, as: effect)
        var write = replica.acceptedWrite(ofKey: key.span, version: version, in: slot, carried: nil)
        write.delta = delta
        return DecidedWrite(step: step, key: key, write: write)
    }
}

import GridCollections
import GridDeterminism
import GridIdentity
import GridReplication
import GridStore
import GridVersioning

/// Executes forwarded requests on this node's entries, and prepares the copies that the entry node gets back.
struct ForwardedRequestExecutor: Sendable {
    /// A write that this node has executed, and has yet to replicate.
    struct DecidedWrite: Sendable {
        /// The step of the transaction that made it; 0 for an update.
        let step: Int
        let key: [UInt8]
        let write: Replica.AcceptedWrite
    }

    /// The answer and the writes of an update or a transaction that this node has executed.
    struct Applied: Sendable {
        let answer: CacheAnswer
        /// In the order in which they were made.
        let writes: [DecidedWrite]
    }

    /// The result of trying to execute a request on this node.
    enum Outcome: Sendable {
        case made(Applied)
        case read(ForwardedAnswer)
        /// Other members have to be asked first.
        case needs(ReplicaQuery.Reason)
        /// Nothing was done.
        case refused(ForwardedAnswer)
        /// Nothing was done, because a transaction over several primaries has locked a key.
        case locked

        fileprivate init(_ obstacle: ExecutionGuard.Obstacle) {
            switch obstacle {
            case .again: self = .refused(.again)
            case .inDoubt: self = .refused(.inDoubt)
            case .locked: self = .locked
            case .unconfirmed: self = .needs(.takeover)
            case .evicted: self = .needs(.eviction)
            }
        }

        fileprivate static var busy: Outcome {
            .made(Applied(answer: SlotTransaction.busyAnswer, writes: []))
        }
    }

    private let replica: Replica
    private var store: ShardedStore { replica.store }
    private var primaryState: PrimaryState { replica.primaryState }

    private let writeTimeout: Duration

    init(replica: Replica, writeTimeout: Duration = DataPlaneConfiguration().writeTimeout) {
        self.replica = replica
        self.writeTimeout = writeTimeout
    }

    /// Executes a request if this node can trust its own copy, or has just run a replica query.
    func execute(
        _ forwarded: borrowing ForwardedRequest, after findings: ReplicaQuery.Findings?, at now: Moment
    )
        throws(OperationFailure) -> Outcome
    {
        var findings = findings
        if PlantedDefect.hastyTakeover.isPlanted, findings == nil,
            !primaryState.confirmed.contains(forwarded.slot)
        {
            findings = ReplicaQuery.Findings(ownership: replica.ownership)
        }
        guard case .transaction(let transaction) = forwarded.operation, let locking = transaction.locking
        else {
            if findings?.isKeyLocked == true { return .locked }
            return try executeUnlessLocked(forwarded, after: findings, at: now)
        }
        guard !primaryState.hasResigned else { return .refused(.notPrimary) }
        // A commit names every key of its part.
        let isCommit = locking.act == .commit
        let (locks, keys) = (replica.locks, isCommit ? locking.keys : transaction.keys + locking.keys)
        let takesLocks = locking.act.takesLocks
        if findings?.isKeyLocked == true {
            return takesLocks ? refuse(locking, of: keys, at: now.instant) : .locked
        }
        if takesLocks {
            // A transaction that has queued renews its lock with its next attempt. Counting from the start of its wait keeps the
            // queued transactions of a crashed coordinator from each blocking the key for the full lock time.
            let (start, holder) = (forwarded.beganAt, locking.holder)
            let lockTime =
                PlantedDefect.endlessLock.isPlanted
                ? .seconds(3_600) : locking.span.lockTime(writeTimeout: writeTimeout)
            let end = (locking.act == .wait ? start : now.instant) + lockTime
            // The former primary may have granted the lock, and a second one here would hold up the commit of its holder.
            if findings == nil, !transaction.slots.allSatisfy(primaryState.confirmed.contains) {
                if locks.areFree(keys, for: holder, waitingSince: start, at: now.instant) {
                    return .needs(.takeover)
                }
                return refuse(locking, of: keys, at: now.instant)
            }
            guard
                locks.take(
                    keys, for: holder, waitingSince: start, until: end,
                    at: now.instant)
            else {
                return refuse(locking, of: keys, at: now.instant)
            }
        }
        var outcome =
            locking.act == .release
            ? Outcome.made(Applied(answer: .decided(transaction.steps.map { _ in .missing }), writes: []))
            : try executeUnlessLocked(forwarded, after: findings, at: now)
        guard case .made(let applied) = outcome else { return outcome }
        // A read that has lost its locks may have seen a later transaction than the reads at the other primaries did.
        if locking.mayDecline, !transaction.isUpdate,
            !locks.areUndisturbed(transaction.keys, for: locking.holder)
        {
            outcome = .busy
        }
        if locking.releasesKeys || takesLocks && applied.answer == .decided(nil) {
            locks.release(keys, of: locking.holder, at: now.instant)
        }
        return outcome
    }

    /// The outcome of a request for locks that another transaction has, or has waited for longer.
    private func refuse(_ locking: SlotTransaction.Locking, of keys: [[UInt8]], at now: Instant) -> Outcome {
        guard locking.act != .wait else { return .locked }
        // A holder that has found further keys waits next, and two that each kept some of these would wait for each other.
        replica.locks.release(keys, of: locking.holder, at: now)
        return .busy
    }

    private func executeUnlessLocked(
        _ forwarded: borrowing ForwardedRequest, after findings: ReplicaQuery.Findings?, at now: Moment
    )
        throws(OperationFailure) -> Outcome
    {
        guard !primaryState.hasResigned else { return .refused(.notPrimary) }
        if forwarded.options.deadline.packed != .max { _ = replica.clock.stamp(at: now.wall) }
        var executionGuard = ExecutionGuard(
            isOrdered: forwarded.options.nearFloor == nil, deadline: forwarded.options.deadline,
            now: now.instant,
            lockHolder: forwarded.operation.locking?.holder ?? 0)
        let earlierAttempt = EarlierAttempt(of: forwarded, at: replica)
        if findings != nil || earlierAttempt != nil {
            executionGuard.recovery = .init(
                findings, earlierAttempt, at: now.wall, writeTimeout: writeTimeout)
        }
        // The guard is checked once before the shard is locked, so that no value is compressed in vain. A holder of locks has
        // passed it when it took them.
        if forwarded.operation.locking?.isOfHolder != true,
            let obstacle = executionGuard.obstacle(
                to: forwarded.operation.access, ofKeys: forwarded.operation.keys, at: replica)
        {
            return Outcome(obstacle)
        }
        switch forwarded.operation {
        case .update(let update):
            if !executionGuard.isOrdered, !update.isRead {
                replica.recentWrites.noteUnordered(in: forwarded.slot, at: now.wall)
            }
            return try decide(update, at: now.wall, executionGuard)
        case .transaction(let transaction):
            let isValidated =
                transaction.locking.map {
                    $0.act == .commit && replica.locks.holdsAll(of: $0.keys, for: $0.holder, at: now.instant)
                } ?? false
            let limit =
                forwarded.isForUser
                ? replica.clients.maximumAnswerByteCount : store.configuration.maximumValueByteCount
            let executor = TransactionExecutor(
                replica: replica, executionGuard: executionGuard, wall: now.wall,
                maximumAnswerByteCount: limit)
            switch try executor.execute(transaction, isValidated: isValidated) {
            case .failure(let obstacle): return Outcome(obstacle)
            case .success(let outcome):
                let writes = outcome.writes.map { made in
                    let key = transaction.key(ofStep: made.step)
                    return write(
                        of: key, in: KeySlot(of: key.span), made.version, made.delta, step: made.step)
                }
                return .made(Applied(answer: .decided(outcome.answers), writes: writes))
            }
        case .read(let key, let isThorough):
            let absentSince =
                forwarded.options.watches ? watchAbsence(of: key, in: forwarded.slot, at: now.wall) : nil
            let marks = replica.historyCheck.marks
            var (form, wholeByteCount) = (StoredForm?.none, Int?.none)
            let result = Executor(replica).read(
                key.span, store.fingerprint(of: key.span),
                from: isThorough ? .ordered : executionGuard.isOrdered ? .primary : .owners(.one),
                part: forwarded.options.part, executionGuard,
                at: now.wall
            ) { (form, wholeByteCount) = (StoredForm(metadata: $0, copying: $1), $2) }
            if case .obstructed(let obstacle) = result { return Outcome(obstacle) }
            guard result != .unsettled else { return .read(.unsettled) }
            // Another thread may have removed or written the key between `watchAbsence` and the read.
            let isLive = form?.metadata.isLive(at: now.wall) == true
            if forwarded.options.watches, absentSince == nil, !isLive { return .refused(.again) }
            if forwarded.options.watches, isLive { form = form.map { watched($0, ofKey: key, at: now.wall) } }
            let isOld = form.map { replica.historyCheck.isOld($0.metadata.version, at: now.wall) } ?? false
            return .read(
                .read(
                    form, marks: isOld ? marks : [], absentSince: isLive ? nil : absentSince,
                    wholeByteCount: wholeByteCount))
        }
    }

    /// A hash keeps its version when a field expires, so a watcher is told of that time as the expiry of an outline.
    private func watched(_ form: StoredForm, ofKey key: [UInt8], at wall: WallTime) -> StoredForm {
        let held = form.metadata
        guard held.collectionKind == .hash,
            let next = CollectionEntries(of: store).nextFieldExpiry(ofKey: key.span, at: wall)
        else { return form }
        let expiry = min(next, held.expiry ?? next)
        return StoredForm(
            metadata: EntryMetadata(version: held.version, expiry: expiry, encoding: held.encoding), bytes: []
        )
    }

    /// The stamp of the key's absence; `nil` when it has a live entry, whose version serves instead.
    private func watchAbsence(of key: [UInt8], in slot: KeySlot, at wall: WallTime) -> HybridTimestamp? {
        var isLive = false
        store.visitStoredEntry(forKey: key.span, in: slot, extent: .visible(at: wall)) { held, _ in
            isLive = held.isLive(at: wall)
        }
        guard !isLive else { return nil }
        replica.audience.join()
        return replica.watchedAbsences.watch(key, in: slot, now: replica.clock.stamp(at: wall))
    }

    /// The entries that an operation has written, as far as they fit into one answer.
    ///
    /// For each of the others the entry node gets a tombstone, which makes it drop its older copy.
    func copies(of applied: Applied, for forwarded: borrowing ForwardedRequest) -> [OrderedCopy] {
        let operation = forwarded.operation
        let oneValue = store.configuration.maximumValueByteCount
        // A short transaction can make many large values. A small node cannot buffer two, and would soon evict them anyway.
        var room = min(
            2 * oneValue - applied.answer.valueByteCount, max(oneValue, store.memoryLimitInBytes / 4))
        var copiedKeys = OrderedKeyMap<Bool>()
        // One copy per key is enough: that of its first write includes the later ones.
        return applied.writes.filter { copiedKeys.insert(true, forKey: $0.key) }.map { made in
            var copy = OrderedCopy(
                step: made.step, metadata: .tombstone(version: made.write.version), bytes: [])
            EntryNodeCopy.visit(
                made.write.version, made.write.delta, ofKey: made.key.span, in: made.write.slot,
                isOperand: operation.update(atStep: made.step)?.rule.stores == true,
                room: room, from: store
            ) { form, metadata, stored in
                switch form {
                case .asSent:
                    copy = OrderedCopy(step: made.step, metadata: metadata, bytes: nil)
                case .whole:
                    room -= stored.count
                    copy = OrderedCopy(step: made.step, metadata: metadata, bytes: [UInt8](copying: stored))
                case .delta(let delta):
                    room -= delta.pieces.byteCount
                    copy = OrderedCopy(step: made.step, metadata: metadata, bytes: nil, delta: delta)
                }
            }
            return copy
        }
    }

    // MARK: Executing

    private func decide(_ update: EntryUpdate, at wall: WallTime, _ executionGuard: ExecutionGuard)
        throws(OperationFailure)
        -> Outcome
    {
        let (key, operand, executor) = (update.key, update.operand, Executor(replica))
        let fingerprint = store.fingerprint(of: key.span)
        var decision = executor.decision(update.rule, at: wall)
        if let obstacle = try executor.apply(
            &decision, operand: operand.span, forKey: key.span, fingerprint, executionGuard)
        {
            return Outcome(obstacle)
        }
        let writes = decision.written.map {
            [write(of: key, in: fingerprint.slot, $0, decision.delta, step: 0)]
        }
        return .made(Applied(answer: .updated(decision.result), writes: writes ?? []))
    }

    private func write(
        of key: [UInt8], in slot: KeySlot, _ version: Version, _ delta: PriorVersion?, step: Int
    )
        -> DecidedWrite
    {
        var write = replica.acceptedWrite(ofKey: key.span, version: version, in: slot, carried: nil)
        write.delta = delta
        return DecidedWrite(step: step, key: key, write: write)
    }
}

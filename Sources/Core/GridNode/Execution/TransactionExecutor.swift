import GridCollections
import GridDeterminism
import GridIdentity
import GridReplication
import GridStore
import GridVersioning

/// Executes a ``SlotTransaction`` under the locks of its shards, with no other write in between.
struct TransactionExecutor {
    struct Outcome {
        /// What came of each step; `nil` when nothing was done, because a requirement did not hold or a script cannot run here.
        var answers: [CacheAnswer]?
        /// In the order in which they were made.
        var writes: [TransactionEvaluator.Write] = []
    }

    let replica: Replica
    let executionGuard: ExecutionGuard
    let wall: WallTime
    /// The limit on the bytes of values in the answers, which they can exceed by one value.
    let maximumAnswerByteCount: Int

    private var store: ShardedStore { replica.store }

    /// Executes the transaction; a step that fails changes nothing, and the other steps still run.
    ///
    /// It `isValidated` if its requirements were checked when its keys were locked.
    func execute(_ transaction: SlotTransaction, isValidated: Bool = false) throws(OperationFailure)
        -> Result<Outcome, ExecutionGuard.Obstacle>
    {
        if let script = transaction.script {
            let keys = transaction.steps.dropLast().map(\.key)
            guard !keys.isEmpty, transaction.slots.count == 1 else { return .success(Outcome()) }
            return try ScriptExecutor(replica: replica, executionGuard: executionGuard, wall: wall)
                .execute(script.span, isReadOnly: !transaction.isUpdate, on: keys, in: transaction.slots[0])
        }
        let result = try decide(transaction, isValidated: isValidated, within: nil)
        for write in (try? result.get())?.writes ?? [] {
            let key = transaction.key(ofStep: write.step)
            replica.commit(write.version, ofKey: key.span, in: KeySlot(of: key.span), as: write.effect)
        }
        return result
    }

    /// Executes the transaction without notifying this node's watchers and blocked clients.
    func decide(_ transaction: SlotTransaction, isValidated: Bool = false, within holding: HeldShard?)
        throws(OperationFailure) -> Result<Outcome, ExecutionGuard.Obstacle>
    {
        guard hasRoom(for: transaction) else { throw .outOfMemory }
        let operation = KeyOperation.transaction(transaction)
        let access = operation.access
        if operation.usesCollections { replica.collections.noteUse() }
        var evaluator = TransactionEvaluator(
            transaction, watching: replica.watchedAbsences, validatedIn: isValidated ? store : nil, at: wall,
            maximumValueByteCount: store.configuration.maximumValueByteCount,
            maximumAnswerByteCount: maximumAnswerByteCount)
        // All keys are checked for evicted entries first, because a step that has been applied cannot be undone.
        var consulted =
            replica.losses.mayHideAny(in: transaction.slots, of: store) ? operation.consultedKeys : []
        if isValidated, !consulted.isEmpty {
            // The other owners were asked about these when they were locked.
            var absent = OrderedKeyMap<Bool>()
            for requirement in transaction.requirements where requirement.version == nil {
                absent.updateValue(true, forKey: requirement.key)
            }
            consulted.removeAll { absent[$0] != nil }
        }
        let looks = (consulted + (executionGuard.recovery == nil ? [] : transaction.keys)).map {
            PlannedUpdate(key: $0, readsValue: false)
        }
        var (isChecked, obstacle) = (false, ExecutionGuard.Obstacle?.none)
        let failures = JointUpdate(of: store, within: holding).make(
            evaluator.plannedUpdates(after: looks), at: wall, hearing: { evaluator.conclude($0) },
            decide: { index, held, value in
                if !exchange(&isChecked, with: true) {
                    obstacle = executionGuard.obstacle(to: access, ofKeys: transaction.keys, at: replica)
                }
                guard obstacle == nil else { return .none }
                guard index < looks.count else {
                    return evaluator.decide(index - looks.count, held: held, value: value) {
                        replica.nextVersion(at: wall)
                    }
                }
                let key = looks[index].key
                let slot = KeySlot(of: key.span)
                obstacle = executionGuard.obstacle(
                    to: access, ofKey: key.span, in: slot, held: held?.version,
                    lacksEntry: index < consulted.count
                        && replica.losses.mayHide(key.span, heldAs: held?.version, in: slot, of: store),
                    at: replica)
                return .none
            })
        // A request that only takes locks, without requirements, visits no entry, so the guard has not been checked yet.
        if !isChecked {
            obstacle = executionGuard.obstacle(to: access, ofKeys: transaction.keys, at: replica)
        }
        if let obstacle { return .failure(obstacle) }
        return .success(evaluator.outcome(failures: failures.dropFirst(looks.count)))
    }

    /// Whether the store has room for the whole transaction.
    ///
    /// One over several primaries is checked when it takes its locks, so that no primary refuses its commit.
    private func hasRoom(for transaction: SlotTransaction) -> Bool {
        let admission = Admission(of: store)
        guard admission.isSelective else { return true }
        if let locking = transaction.locking {
            // What a holder will write after it has read is not known yet.
            let growing =
                locking.act == .take ? transaction.keys : locking.act == .attempt ? locking.keys : []
            return growing.allSatisfy { admission.hasRoom(for: $0.count, in: KeySpace(of: $0.span)) }
        }
        var byteCount = 0
        return transaction.steps.filter(\.mayGrow).allSatisfy { step in
            byteCount += step.byteCount + min(step.offset, store.configuration.maximumValueByteCount)
            return admission.hasRoom(for: byteCount, in: KeySpace(of: step.key.span))
        }
    }
}

import GridCollections
import GridDeterminism
import GridIdentity
import GridReplication
import GridStore
import GridVersioning

/// Decides and applies a ``SlotTransaction`` within the locks of its shards, with no other write in between.
struct TransactionExecutor {
    struct Outcome {
        /// What came of each step; `nil` when nothing was done, because a requirement did not hold or a script cannot run here.
        var answers: [CacheAnswer]?
        /// In the order in which they were made.
        var writes: [TransactionCourse.Write] = []
    }

    let replica: Replica
    let authority: Authority
    let wall: WallTime
    /// The answers have hardly more bytes of values than this.
    let maximumAnswerByteCount: Int

    private var store: ShardedStore { replica.store }

    /// What comes of a script that cannot run here; whoever runs it in another way would not look for an earlier attempt.
    private var declined: Result<Outcome, Authority.Obstacle> {
        authority.recovery?.earlierAttempt == nil ? .success(Outcome()) : .failure(.inDoubt)
    }

    /// A step that fails changes nothing; the others are carried out all the same.
    ///
    /// It `isValidated` if its requirements were checked when its keys were locked.
    func execute(_ transaction: SlotTransaction, isValidated: Bool = false) throws(OperationFailure)
        -> Result<Outcome, Authority.Obstacle>
    {
        var result = Result<Outcome, Authority.Obstacle>.success(Outcome())
        if let script = transaction.script {
            // Before the shards are locked, because its own lock is held while others call the store.
            guard let runner = replica.clients.scriptRunner, replica.collections.isOpen else {
                return declined
            }
            var failure: OperationFailure?
            JointUpdate(of: store).withLocks(on: transaction.keys, at: wall) { make in
                do throws(OperationFailure) {
                    result = try run(script, of: transaction, by: runner, making: make)
                } catch {
                    failure = error
                }
            }
            if let failure { throw failure }
        } else {
            guard hasRoom(for: transaction) else { throw .outOfMemory }
            result = apply(transaction, isValidated: isValidated) {
                JointUpdate(of: store).make($0, at: wall, hearing: $1, decide: $2)
            }
        }
        for write in (try? result.get())?.writes ?? [] {
            let key = transaction.steps[write.step].key
            replica.commit(write.version, ofKey: key.span, in: KeySlot(of: key.span), as: write.effect)
        }
        return result
    }

    /// `access` is that of the transaction, unless it reads for a script.
    private func apply(
        _ transaction: SlotTransaction, isValidated: Bool = false, as access: Authority.Access? = nil,
        making make: JointUpdate.Maker
    ) -> Result<Outcome, Authority.Obstacle> {
        let decision = Decision.transaction(transaction)
        let access = access ?? decision.access
        if decision.needsCollections { replica.collections.noteUse() }
        var course = TransactionCourse(
            transaction, watching: replica.watchedAbsences, validatedIn: isValidated ? store : nil, at: wall,
            maximumValueByteCount: store.configuration.maximumValueByteCount,
            maximumAnswerByteCount: maximumAnswerByteCount)
        // Once a step has been taken it is too late to find that a later one lacks its entry.
        let consulted = transaction.slots.contains(where: store.hasEvicted) ? decision.consultedKeys : []
        let looks = (consulted + (authority.recovery == nil ? [] : transaction.keys)).map {
            PlannedUpdate(key: $0, readsValue: false)
        }
        var (isChecked, obstacle) = (false, Authority.Obstacle?.none)
        let failures = make(
            looks + course.plannedUpdates, { course.conclude($0) },
            { index, held, value in
                if !exchange(&isChecked, with: true) {
                    obstacle = authority.obstacle(to: access, ofKeys: transaction.keys, at: replica)
                }
                guard obstacle == nil else { return .none }
                guard index < looks.count else {
                    return course.decide(index - looks.count, held: held, value: value) {
                        replica.nextVersion(at: wall)
                    }
                }
                let key = looks[index].key
                obstacle = authority.obstacle(
                    to: access, ofKey: key.span, in: KeySlot(of: key.span), held: held?.version,
                    lacksEntry: index < consulted.count && held == nil, at: replica)
                return .none
            })
        // Locks without requirements look at no entry.
        if !isChecked { obstacle = authority.obstacle(to: access, ofKeys: transaction.keys, at: replica) }
        if let obstacle { return .failure(obstacle) }
        guard
            let answers = course.answers(
                failures: failures.dropFirst(looks.count).map { $0.map(OperationFailure.init) })
        else { return .success(Outcome()) }
        let writes = course.written.filter { if case .failed = answers[$0.step] { false } else { true } }
        return .success(Outcome(answers: answers, writes: writes))
    }

    /// Reads the keys, lets the script work on what they hold, and applies its changes; the shards stay locked throughout.
    private func run(
        _ script: [UInt8], of transaction: SlotTransaction, by runner: ScriptRunner,
        making make: JointUpdate.Maker
    )
        throws(OperationFailure) -> Result<Outcome, Authority.Obstacle>
    {
        let keys = transaction.steps.dropLast().map(\.key)
        let reading = apply(
            SlotTransaction(steps: keys.map { .read(key: $0) }), as: Decision.transaction(transaction).access,
            making: make)
        guard case .success(let read) = reading else { return reading }
        guard let entries = read.answers, !entries.contains(where: \.isFailure) else { return declined }
        let input = ScriptRunner.Input(
            script: script, keys: keys, entries: entries, wall: wall,
            mayDiverge: CollectionEntries(of: store).mayDiverge)
        let output = runner.run(input) { question in
            let asked = try? apply(SlotTransaction(steps: [.update(question)]), making: make).get()
            return if case .updated(let result) = asked?.answers?.first { result.collection } else { nil }
        }
        guard let output, output.result.count <= store.configuration.maximumValueByteCount,
            transaction.isUpdate || output.changes.isEmpty
        else { return declined }
        var answers = transaction.steps.map { $0.isUpdate ? CacheAnswer.updated(UpdateResult()) : .missing }
        answers[keys.count] = .found(
            FoundEntry(
                value: output.result, version: Version(timestamp: .zero, origin: replica.origin), expiry: nil)
        )
        guard !output.changes.isEmpty else { return .success(Outcome(answers: answers)) }
        for (_, update) in output.changes {
            try replica.check(valueByteCount: update.operand.count, forKey: update.key)
        }
        let commit = SlotTransaction(
            requiring: output.requirements, steps: output.changes.map { .update($0.update) })
        guard hasRoom(for: commit) else { throw .outOfMemory }
        let committing = apply(commit, making: make)
        guard case .success(var made) = committing else { return committing }
        // A flush or the invalidation of a tag takes no lock, and may have come in between.
        guard let results = made.answers else { return .failure(.again) }
        for (change, result) in zip(output.changes, results) { answers[change.index] = result }
        for index in made.writes.indices {
            made.writes[index].step = output.changes[made.writes[index].step].index
        }
        return .success(Outcome(answers: answers, writes: made.writes))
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
}

extension CacheAnswer {
    fileprivate var isFailure: Bool { if case .failed = self { true } else { false } }
}

import GridCollections
import GridDeterminism
import GridIdentity
import GridReplication
import GridStore
import GridVersioning

/// Runs a script at the primary of its keys, holding their shard lock from the first read until its changes are applied.
struct ScriptExecutor {
    typealias Outcome = TransactionExecutor.Outcome

    /// Why nothing was done.
    private enum Stop: Error {
        /// The script has to run at the entry node.
        case declined
        case obstructed(ExecutionGuard.Obstacle)
        case failed(OperationFailure)
    }

    /// A longer string is copied only as far as the script reads it.
    private static let copiedByteCount = 4 << 10

    let replica: Replica
    let executionGuard: ExecutionGuard
    let wall: WallTime

    /// Runs the script; the outcome has an answer for each key, and then a `found` answer whose value is the script's result.
    ///
    /// - Precondition: there are keys, all different and in `slot`.
    func execute(_ script: Span<UInt8>, isReadOnly: Bool, on keys: [[UInt8]], in slot: KeySlot)
        throws(OperationFailure) -> Result<Outcome, ExecutionGuard.Obstacle>
    {
        var (outcome, stop) = (Outcome(), Stop?.some(.declined))
        // The runner is fetched before the shard is locked, because other threads call the store while they
        // hold the lock of `clients`.
        if let runner = replica.clients.scriptRunner {
            replica.store.hold(keys, in: slot, at: wall) { shard in
                do throws(Stop) {
                    outcome = try run(
                        script, isReadOnly: isReadOnly, on: keys, by: runner, within: shard)
                    stop = nil
                } catch {
                    stop = error
                }
            }
        }
        switch stop {
        case nil: break
        case .failed(let failure): throw failure
        case .obstructed(let obstacle): return .failure(obstacle)
        // The entry node would then run the script itself, without checking whether an earlier attempt has been executed.
        case .declined: if executionGuard.recovery?.earlierAttempt != nil { return .failure(.inDoubt) }
        }
        for write in outcome.writes {
            let key = keys[write.step]
            replica.commit(write.version, ofKey: key.span, in: slot, as: write.effect)
        }
        return .success(outcome)
    }

    private func run(
        _ script: Span<UInt8>, isReadOnly: Bool, on keys: [[UInt8]], by runner: ScriptRunner,
        within shard: HeldShard
    ) throws(Stop) -> Outcome {
        let input = ScriptRunner.Input(
            keys: keys,
            entries: try read(keys, as: isReadOnly ? .isolatedRead : .conditionalWrite, within: shard),
            wall: wall, mayDiverge: CollectionEntries(of: replica.store).mayDiverge)
        let output = runner.run(script, input) { step in
            switch step {
            // If a read of a collection fails, the closure returns `nil`, which interrupts the script.
            case .update(let update): (try? decide(update, within: shard).result).map(CacheAnswer.updated)
            case .read(let key, let extent): read(extent, ofKey: key, within: shard)
            }
        }
        guard let output, output.result.count <= replica.store.configuration.maximumValueByteCount,
            !isReadOnly || output.changes.isEmpty
        else { throw .declined }
        var answers: [CacheAnswer] = []
        answers.reserveCapacity(keys.count + 1)
        for _ in keys { answers.append(isReadOnly ? .missing : .updated(UpdateResult())) }
        let version = Version(timestamp: .zero, origin: replica.origin)
        answers.append(.found(FoundEntry(value: output.result, version: version, expiry: nil)))
        let writes = output.changes.isEmpty ? [] : try commit(output, answering: &answers, within: shard)
        return Outcome(answers: answers, writes: writes)
    }

    private func read(_ keys: [[UInt8]], as access: ExecutionGuard.Access, within shard: HeldShard)
        throws(Stop)
        -> [CacheAnswer]
    {
        let store = replica.store
        var (entries, room) = ([CacheAnswer](), 2 * store.configuration.maximumValueByteCount)
        entries.reserveCapacity(keys.count)
        for key in keys {
            let fingerprint = store.fingerprint(of: key.span)
            let (held, entry) = read(.brief, ofKey: key, fingerprint, countsAsRead: true, within: shard)
            if let obstacle = executionGuard.obstacle(
                to: access, ofKey: key.span, in: fingerprint.slot, held: held,
                lacksEntry: replica.losses.mayHide(
                    key.span, heldAs: held, in: fingerprint.slot, of: store), at: replica)
            {
                throw .obstructed(obstacle)
            }
            if case .failed = entry { throw .declined }
            if case .found(let found) = entry { room -= found.wholeByteCount ?? entry.valueByteCount }
            guard room >= 0 else { throw .declined }
            entries.append(entry)
        }
        if keys.count > 1 { dropInvalidated(among: &entries) }
        return entries
    }

    /// Reads from a string that came as an outline.
    private func read(
        _ extent: SlotTransaction.Extent, ofKey key: [UInt8], within shard: HeldShard
    ) -> CacheAnswer? {
        let fingerprint = replica.fingerprint(of: key.span)
        // If this evicts another key of the script, a later read of that declines the script, and a commit checks it again.
        if extent != .whole {
            ValueExpansion(in: replica.store).expand(key.span, fingerprint, at: wall, within: shard)
        }
        return read(extent, ofKey: key, fingerprint, countsAsRead: false, within: shard).entry
    }

    /// Returns the version in the store, and the entry; a compressed one comes whole, so that a script decompresses it only once.
    @inline(__always)
    private func read(
        _ extent: SlotTransaction.Extent, ofKey key: [UInt8], _ fingerprint: KeyFingerprint,
        countsAsRead: Bool,
        within shard: HeldShard
    ) -> (held: Version?, entry: CacheAnswer) {
        var (part, form) = (FoundEntry?.none, StoredForm?.none)
        replica.store.visitStoredEntry(
            forKey: key.span, fingerprint, readAt: countsAsRead ? wall : nil, extent: .visible(at: wall),
            within: shard
        ) { held, stored in
            if extent == .brief || held.encoding == .raw, held.isLive(at: wall) {
                part = FoundEntry(held, stored, cutTo: extent, briefByteCount: Self.copiedByteCount)
            }
            if part == nil { form = StoredForm(metadata: held, copying: stored) }
        }
        if let part {
            return (
                part.version, replica.store.isFlushed(part.version, ofKey: key.span) ? .missing : .found(part)
            )
        }
        return (
            form?.metadata.version,
            form.map { replica.answer(from: $0, ofKey: key.span, at: wall) } ?? .missing
        )
    }

    /// Drops the entries with invalidated tags in one step: an invalidation takes no shard lock, and must not
    /// fall between two reads.
    private func dropInvalidated(among entries: inout [CacheAnswer]) {
        let labels = entries.map {
            if case .found(let entry) = $0 { entry.parsedLabel } else { EntryLabel?.none }
        }
        guard labels.contains(where: { $0 != nil }) else { return }
        let fences = replica.tags.fences
        fences.freeze {
            for index in labels.indices where labels[index].map(fences.covers) == true {
                entries[index] = .missing
            }
        }
    }

    /// Applies the script's changes; if a flush or an invalidation, which take no lock, has ended an entry, the
    /// script must run again.
    private func commit(
        _ output: ScriptRunner.Output, answering answers: inout [CacheAnswer], within shard: HeldShard
    )
        throws(Stop) -> [TransactionEvaluator.Write]
    {
        if output.changes.count == 1, output.requirements.isEmpty {
            let (index, decision) = (
                output.changes[0].index, try decide(output.changes[0].update, within: shard)
            )
            guard decision.written != nil || decision.result.edit != nil else { throw .obstructed(.again) }
            answers[index] = .updated(decision.result)
            return decision.written.map { [(index, $0, decision.effect, decision.delta)] } ?? []
        }
        let transaction = SlotTransaction(
            requiring: output.requirements, steps: output.changes.map { .update($0.update) })
        let executor = TransactionExecutor(
            replica: replica, executionGuard: executionGuard, wall: wall, maximumAnswerByteCount: .max)
        let result: Result<Outcome, ExecutionGuard.Obstacle>
        do {
            for change in output.changes {
                try replica.check(valueByteCount: change.update.operand.count, forKey: change.update.key)
            }
            result = try executor.decide(transaction, within: shard)
        } catch { throw .failed(error) }
        let made = try result.mapError(Stop.obstructed).get()
        guard let results = made.answers else { throw .obstructed(.again) }
        for (change, result) in zip(output.changes, results) { answers[change.index] = result }
        return made.writes.map { (output.changes[$0.step].index, $0.version, $0.effect, $0.delta) }
    }

    private func decide(_ update: EntryUpdate, within shard: HeldShard) throws(Stop) -> UpdateDecision {
        let (executor, key, operand) = (Executor(replica), update.key, update.operand)
        var decision = executor.decision(update.rule, at: wall)
        let obstacle: ExecutionGuard.Obstacle?
        do {
            try replica.check(valueByteCount: operand.count, forKey: key)
            obstacle = try executor.decide(
                &decision, operand: operand.span, forKey: key.span, replica.fingerprint(of: key.span),
                executionGuard, within: shard)
        } catch {
            throw .failed(error)
        }
        if let obstacle { throw .obstructed(obstacle) }
        return decision
    }
}

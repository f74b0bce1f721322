import GridDeterminism
import GridNode
import GridReplication
import GridStore

/// Commands that take effect atomically, although what they do depends on what they read.
///
/// The commands run on copies of the entries. The primaries then commit the changes together, if the entries that were read are
/// unchanged. Otherwise the transaction restarts, and locks the keys before it reads them. An undeclared
/// key is discovered when a command uses it, and its entry is guessed; all such keys are then fetched, and the commands run again.
///
/// A script whose keys are in one slot is sent to their primary instead, and runs there once.
///
/// An `EXEC` with `WATCH` over several primaries runs this way, so that its replies come from the checked entries.
struct OptimisticTransaction: Sendable {
    typealias Performance = @Sendable (inout Workspace, inout ClientState) throws(CommandError) -> Void
    private typealias Ending = @Sendable (inout ClientState) throws(CommandError) -> CommandOutcome
    /// Like ``Ending``, but called after a commit with the answers to its steps.
    private typealias Conclusion =
        @Sendable (_ results: [CacheAnswer], inout ClientState) throws(CommandError) -> CommandOutcome

    /// The output of a run, which is delivered once its changes are committed.
    private struct Result: Sendable {
        let replies: RESPWriter
        let messages: [ChannelMessage]
        let tracking: ReadTracking?
        let remainder: [Transaction.Remainder]
    }

    /// The number of conflicts with other writers after which the client gets `BUSY`.
    private static let maximumConflictCount = 100
    private static let maximumKeyCount = CrossSlotTransaction.maximumKeyCount
    /// Each conflict counts one extra time for every this many keys, so that large transactions fail sooner.
    private static let keyCountPerConflict = 4_096

    private var plan: ReadPlan
    /// Whether a run goes on when it lacks an answer; see ``KeyGuesses`` and ``OptimisticTransactionResults``.
    private var guesses = true
    /// Runs the commands and writes their replies; it must change no other client state, because each retry calls it again.
    let perform: Performance
    /// What the command waits for if it writes no reply.
    var withoutReply: Blocking?
    /// The script, if the transaction is exactly one script, and whether its primary has declined to run it.
    private let script: ScriptRequest?
    private var isDeclined = false
    /// The versions that `WATCH` read; if any has changed, the reply is a null array.
    private let watched: [SlotTransaction.Requirement]
    /// What was read of the keys, in their order.
    private var entries: [CacheAnswer] = []
    /// Whether all entries were read atomically.
    private var isSnapshot = true
    private var findings = OptimisticTransactionResults()
    private var clock = RunClock()
    /// The client's generator before the first run; every run starts from it, and so makes the same random choices.
    private var random: SeededRandom?
    private var conflictCount = 0
    /// `nil` if the transaction takes no locks before it reads.
    private var locks: HeldLocks?

    init(
        of keys: [[UInt8]], watching watched: [SlotTransaction.Requirement] = [],
        script: ScriptRequest? = nil, wholeKeyCount: Int = .max,
        _ perform: @escaping Performance
    ) {
        plan = ReadPlan(of: keys, wholeKeyCount: wholeKeyCount)
        self.watched = watched
        self.script = script
        guesses = script?.script.habits.toleratesGuesses ?? true
        self.perform = perform
    }

    /// Runs the steps of one command atomically.
    static func ofOneCommand(
        _ keys: [[UInt8]], wholeKeyCount: Int = .max,
        _ steps: @escaping @Sendable (ClientState) -> CommandOutcome
    ) -> CommandOutcome {
        .runOptimistically(
            OptimisticTransaction(of: keys, wholeKeyCount: wholeKeyCount) { workspace, client in
                _ = workspace.finish(steps(client), &client)
            })
    }

    var keys: [[UInt8]] { plan.keys }

    /// Whether a plain read and a conditional update suffice, which cost less than a transaction.
    private var isOfOneKey: Bool { keys.count == 1 && watched.isEmpty && locks == nil }

    // MARK: Reading

    /// The same as ``begin(_:)`` with an error written as the reply.
    func begun(_ client: inout ClientState) -> CommandOutcome {
        do throws(CommandError) { return try begin(&client) } catch { client.write(error) }
        return .replied
    }

    func begin(_ client: inout ClientState) throws(CommandError) -> CommandOutcome {
        if let outcome = forward(&client) { return outcome }
        return try readCopies(&client)
    }

    /// Sends the script to its primary; returns `nil` if there is no script, or it must run at this node.
    private func forward(_ client: inout ClientState) -> CommandOutcome? {
        guard locks == nil, !isDeclined, let script, let concern = script.concern(on: keys, for: client)
        else { return nil }
        let transaction = SlotTransaction(running: script.call, on: keys, isReadOnly: script.isReadOnly)
        let isReadOnly = script.isReadOnly
        return .attempt([.transaction(transaction, concern: concern)]) {
            answers, client throws(CommandError) in
            guard let result = try ScriptResult(answers[0], isReadOnly: isReadOnly) else {
                return try declined.readCopies(&client)
            }
            return Self.publish(try result.write(to: &client.reply))
        }
    }

    /// A restarted copy of the transaction that runs at this node, because the primary has declined the script.
    var declined: OptimisticTransaction {
        var next = restarted
        next.isDeclined = true
        return next
    }

    /// Gets the copies that are missing in the way that suits the script, and carries out the commands.
    private func readCopies(_ client: inout ClientState) throws(CommandError) -> CommandOutcome {
        var next = self
        next.random = random ?? client.random
        next.clock.begin(for: client)
        guard let habits = script?.script.habits, locks == nil, entries.isEmpty else {
            return try next.read(&client)
        }
        // A client that tracks keys is told of all declared ones, and so needs their versions.
        if !plan.hasDeferredKeys, guesses, !client.tracksReads,
            habits.usesUndeclaredKeys.holds(by: client.facilities.lockTimer)
        {
            next.plan.deferKeys()
        } else if !keys.isEmpty, habits.needsLocks.holds(by: client.facilities.lockTimer) {
            next.locks = HeldLocks(for: client)
        }
        return try next.read(&client)
    }

    private func read(_ client: inout ClientState) throws(CommandError) -> CommandOutcome {
        guard !keys.isEmpty else { return try carryOut(&client) }
        guard keys.count <= Self.maximumKeyCount else {
            return try unlock(&client) { _ throws(CommandError) in
                throw CommandError("ERR at most \(Self.maximumKeyCount) keys are changed together")
            }
        }
        if isOfOneKey, !plan.readsOutlines {
            return .proceed([.orderedRead(key: keys[0])]) { answers, client throws(CommandError) in
                try carryOut(on: answers, &client)
            }
        }
        let steps = plan.steps
        if let locks {
            // After a conflict under locks, a round may be too slow to be trusted.
            let reading = locks.reading(
                steps, requiring: watched, isInOneRound: conflictCount <= 1, for: client)
            return Coordination.timed(reading, for: client) {
                entries, lockedAt, client throws(CommandError) in
                var next = self
                next.isSnapshot =
                    next.locks?.noteReads(lockedAt: lockedAt, by: client.facilities.lockTimer) == true
                return try next.carryOut(on: entries, &client)
            }
        }
        guard !client.canDecideTogether(keys) else {
            return .proceed([client.decide(SlotTransaction(requiring: watched, steps: steps))]) {
                answers, client throws(CommandError) in
                try carryOut(on: answers[0].steps, &client)
            }
        }
        guard client.canLockKeys else { throw .severalSlots }
        guard entries.count < keys.count else { return try carryOut(&client) }
        let reading = CrossSlotTransaction(
            requiring: entries.isEmpty ? watched : [], steps: Array(steps[entries.count...]), holder: 0,
            concern: .one,
            aim: .peek, joining: client.facilities.slotJoining)
        return Coordination.carryOut(reading, for: client) { answers, client throws(CommandError) in
            var next = self
            next.isSnapshot = false
            return try next.carryOut(on: answers.map { entries + $0 }, &client)
        }
    }

    /// `entries` are `nil` when a watched key has changed.
    private func carryOut(on entries: [CacheAnswer]?, _ client: inout ClientState) throws(CommandError)
        -> CommandOutcome
    {
        guard let entries else {
            client.reply.writeNullArray()
            return .replied
        }
        if let error = CommandError(failuresOf: entries, isUpdate: false) {
            return try unlock(&client) { _ throws(CommandError) in throw error }
        }
        var next = self
        return try next.clock.admits(entries) ? next.run(on: entries, &client) : beginAgain(&client)
    }

    // MARK: Running

    private func carryOut(_ client: inout ClientState) throws(CommandError) -> CommandOutcome {
        try run(on: entries, &client)
    }

    private func run(on entries: [CacheAnswer], _ client: inout ClientState) throws(CommandError)
        -> CommandOutcome
    {
        let mayDiverge = client.facilities.replica.map { CollectionEntries(of: $0.store).mayDiverge } ?? false
        var findings = findings
        findings.guesses = guesses
        let scriptNanoseconds = client.scriptNanoseconds
        var clock = clock
        let (time, beganAt) = (clock.time(ofRunOn: entries, for: client), client.now)
        var workspace = Workspace(
            keys, entries, knowing: findings, mayDiverge: mayDiverge, at: time.wall,
            limitedBy: client.configuration)
        if client.facilities.keyEvents.watchesRequests {
            workspace.events = EventJournal(names: client.eventNames)
        }
        if client.tracksReads { workspace.reads = ReadJournal() }
        workspace.usesModels = guesses && plan.usesModels
        if let random { client.random = random }
        var (replies, failure) = (RESPWriter(version: client.reply.version), CommandError?.none)
        swap(&client.reply, &replies)
        (client.now, client.transactionMicroseconds, client.hasReadTime) = (
            time.wall, time.microseconds, false
        )
        do throws(CommandError) { try perform(&workspace, &client) } catch { failure = error }
        (client.now, client.transactionMicroseconds) = (beganAt, nil)
        swap(&client.reply, &replies)
        if client.hasReadTime {
            clock.noteTimeTold()
            // Otherwise it could overwrite what a transaction with a later time has stored meanwhile.
            workspace.requireUsedKeys()
        }
        client.transactionEvents = workspace.events?.events ?? []
        guard !workspace.isOverfull else {
            let error = CommandError(
                "ERR the script or transaction writes more than \(client.configuration.maximumReplyByteCount) bytes; nothing was done. Split it"
            )
            return try unlock(&client) { _ throws(CommandError) in throw error }
        }
        guard !workspace.isInterrupted else {
            var next = self
            (next.entries, next.clock) = (entries, clock)
            // A guess may have led a script into an endless loop, which the true answer would not.
            if failure != nil, guesses, script != nil || client.scriptNanoseconds > scriptNanoseconds {
                (next.guesses, client.scriptNanoseconds) = (false, scriptNanoseconds)
                script?.script.habits.noteFailureOnGuesses()
            }
            return try next.learn(workspace.missingKeys, workspace.findings, &client)
        }
        let result = Result(
            replies: replies, messages: workspace.messages, tracking: ReadTracking(after: workspace),
            remainder: workspace.remainder)
        if isOfOneKey, failure == nil, let update = workspace.singleChange() {
            return try commit(update, with: result, &client)
        }
        let isDistributed = keys.count > 1 && !client.canDecideTogether(keys)
        if isDistributed { workspace.prepareForSeveralPrimaries() }
        let steps = failure == nil && !isOfOneKey ? workspace.steps() : []
        if isDistributed, !steps.isEmpty {
            script?.script.habits.needsLocks.note(by: client.facilities.lockTimer)
        }
        let ending: Conclusion = { [failure, withoutReply] results, client throws(CommandError) in
            if let failure { throw failure }
            return Self.end(with: result, after: steps, results, or: withoutReply, &client)
        }
        guard !steps.isEmpty || !isSnapshot else {
            return try unlock(&client) { client throws(CommandError) in try ending([], &client) }
        }
        return try commit(steps, requiring: workspace.requirements(watching: watched), &client, then: ending)
    }

    /// Fetches the keys or the answers that a run has lacked, and runs the commands again; `raised` has its questions.
    private func learn(
        _ missingKeys: [[UInt8]], _ raised: OptimisticTransactionResults, _ client: inout ClientState
    ) throws(CommandError) -> CommandOutcome {
        if let script,
            raised.wantedQuery != nil || missingKeys.count > script.keys.count
                || !Set(missingKeys).isSubset(of: script.keys)
        {
            script.script.habits.usesUndeclaredKeys.note(by: client.facilities.lockTimer)
        }
        if let clusterQuery = raised.wantedQuery {
            return list(clusterQuery, readingAhead: 7 * findings.clusterQueryCount)
        }
        var next = self
        if !missingKeys.isEmpty {
            next.plan.add(missingKeys)
        } else if plan.readsOutlines, raised.keepsWantingValues {
            // Otherwise each long string would take another run.
            next.plan.readWholeValues()
            next.entries = []
        } else {
            let learning: CommandContinuation = { answers, client throws(CommandError) in
                if let error = CommandError(
                    failuresOf: answers.filter { $0 != SlotTransaction.busyAnswer }, isUpdate: false)
                {
                    return try unlock(&client) { _ throws(CommandError) in throw error }
                }
                var next = self
                next.findings = raised
                return try next.findings.learn(answers) ? next.carryOut(&client) : beginAgain(&client)
            }
            // A holder has to release its locks after a failure.
            let requests = raised.requests(for: locks?.holder)
            return locks == nil ? .proceed(requests, then: learning) : .attempt(requests, then: learning)
        }
        guard next.locks?.grow(afterConflict: conflictCount > 0, for: client) == false else {
            return try next.begin(&client)
        }
        // Locks that were taken out of habit are not worth holding up other writers while the remaining keys are found.
        if conflictCount == 0 { next.locks = nil }
        return try unlock(&client) { [next] client throws(CommandError) in try next.begin(&client) }
    }

    /// Fetches a page of keys and up to `pageCount` more, because a script that pages through keys would otherwise rerun for each page.
    private func list(_ clusterQuery: ClusterQuery, readingAhead pageCount: Int) -> CommandOutcome {
        .clusterQuery(clusterQuery) { found, client throws(CommandError) in
            var next = self
            next.findings.learn(found, of: clusterQuery)
            guard pageCount > 0, next.findings.listedKeyCount <= Self.maximumKeyCount, let cursor = found.next
            else { return try next.carryOut(&client) }
            return next.list(clusterQuery.continued(from: cursor), readingAhead: pageCount - 1)
        }
    }

    // MARK: Committing

    private func commit(_ update: EntryUpdate, with result: Result, _ client: inout ClientState)
        throws(CommandError)
        -> CommandOutcome
    {
        try checkLength(of: update, client)
        let concern = client.writeConcern
        return .proceed([.update(update, concern: concern == .local ? .one : concern)]) {
            answers, client throws(CommandError) in
            try Self.check(answers)
            guard answers[0].update.isApplied else { return try beginAgain(&client) }
            return Self.end(with: result, after: [.update(update)], answers, or: withoutReply, &client)
        }
    }

    private static func end(
        with result: Result, after steps: [SlotTransaction.Step], _ results: [CacheAnswer],
        or blocking: Blocking?, _ client: inout ClientState
    ) -> CommandOutcome {
        if let blocking, result.replies.byteCount == 0 { return .block(blocking) }
        guard var tracking = result.tracking else { return reply(with: result, &client) }
        tracking.adopt(results, of: steps)
        return tracking.begin(&client) { reply(with: result, &$0) }
    }

    private static func reply(with result: Result, _ client: inout ClientState) -> CommandOutcome {
        client.reply.append(result.replies)
        if !result.remainder.isEmpty { client.transaction = Transaction(finishing: result.remainder) }
        return publish(result.messages)
    }

    static func publish(_ messages: [ChannelMessage]) -> CommandOutcome {
        messages.isEmpty ? .replied : .administer(.publishCommitted(messages))
    }

    private func commit(
        _ steps: [SlotTransaction.Step], requiring requirements: [SlotTransaction.Requirement],
        _ client: inout ClientState,
        then ending: @escaping Conclusion
    ) throws(CommandError) -> CommandOutcome {
        // Check the lengths first, because a primary would skip a value that is too long and still make the other changes.
        for case .update(let update) in steps { try checkLength(of: update, client) }
        let continuation: Coordination.Continuation = { results, client throws(CommandError) in
            guard let results else { return try beginAgain(&client) }
            try Self.check(results)
            return try ending(results, &client)
        }
        if let locks {
            let commit = locks.committing(steps, requiring: requirements, releasing: keys, for: client)
            return Coordination.carryOut(commit, for: client, then: continuation)
        }
        guard steps.isEmpty else {
            return Coordination.carryOut(
                SlotTransaction(requiring: requirements, steps: steps), for: client, then: continuation)
        }
        guard !requirements.isEmpty else { return try ending([], &client) }
        return Coordination.check(requirements, for: client, then: continuation)
    }

    /// Throws the error of a failed change, if there is one.
    static func check(_ results: [CacheAnswer]) throws(CommandError) {
        for result in results {
            switch result {
            case .failed: if let error = CommandError(failuresOf: results, isUpdate: true) { throw error }
            case .updated(let update):
                if case .collection(let result) = update.edit, result.status != .done {
                    throw CommandError(result)
                }
            case .found, .missing, .decided: break
            }
        }
    }

    private func checkLength(of update: EntryUpdate, _ client: borrowing ClientState) throws(CommandError) {
        do {
            try client.facilities.replica?.check(valueByteCount: update.operand.count, forKey: update.key)
        } catch {
            throw CommandError(error, isUpdate: true)
        }
    }

    private func unlock(_ client: inout ClientState, then ending: @escaping Ending) throws(CommandError)
        -> CommandOutcome
    {
        guard let locks else { return try ending(&client) }
        return locks.release(keys, for: client, then: ending)
    }

    /// A copy of the transaction without the entries that it has fetched.
    private var restarted: OptimisticTransaction {
        var next = self
        (next.entries, next.isSnapshot) = ([], true)
        next.clock.restart()
        next.findings.forgetClusterQueries()
        return next
    }

    private func beginAgain(_ client: inout ClientState) throws(CommandError) -> CommandOutcome {
        var next = restarted
        next.conflictCount += 1
        guard next.conflictCount * (1 + keys.count / Self.keyCountPerConflict) < Self.maximumConflictCount
        else {
            throw CommandError(
                "BUSY others changed the keys \(next.conflictCount) times meanwhile; nothing was done, try again later"
            )
        }
        script?.script.habits.needsLocks.note(by: client.facilities.lockTimer)
        next.locks = locks ?? HeldLocks(for: client)
        return try next.begin(&client)
    }
}

extension ClusterQuery {
    /// The same listing from `cursor` on.
    fileprivate func continued(from cursor: KeyCursor) -> ClusterQuery {
        if case .share(let clusterQuery, let slots) = self {
            return .share(clusterQuery.continued(from: cursor), slots: slots)
        }
        guard case .list(_, let limit, let pattern) = self else { return self }
        return .list(from: cursor, limit: limit, matching: pattern)
    }
}

extension CommandError {
    static var severalSlots: CommandError {
        CommandError(
            "CROSSSLOT Keys in request don't hash to the same slot")
    }
}

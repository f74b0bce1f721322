import GridDeterminism
import GridIdentity
import GridReplication
import GridStore

/// In which way the atomic part of a transaction is carried out.
enum TransactionForm: Sendable {
    /// The commands are fixed steps that do not depend on what they read, and are executed atomically.
    case steps(TransactionPlan)
    /// What some of its commands do depends on what they find; see ``OptimisticTransaction``.
    case optimisticTransaction(of: [[UInt8]])

    init(
        _ commands: QueuedCommands, watching watched: [SlotTransaction.Requirement], _ client: ClientState
    ) throws(CommandError) {
        var (plan, isSimple) = (TransactionPlan(), true)
        var (keys, trial, expiries) = ([[UInt8]](), client, PlannedExpiries())
        for (request, role) in commands.atomicPart {
            guard let command = CommandTable.standard.specification(of: request) else { continue }
            let named = command.keys.indices(in: request).map {
                trial.keySpace.name(of: request.bytes(at: $0))
            }
            keys += named
            // Steps count a key once for each use, whereas an optimistic transaction copies each distinct key once.
            let fitsSteps = keys.count + watched.count <= SlotTransaction.maximumStepCount
            isSimple = isSimple && fitsSteps && (role == .keyed || role == .selecting && !client.tracksReads)
            // Do not begin a script, because the work would be thrown away.
            isSimple = isSimple && !command.keys.isOfScript
            guard isSimple || role == .selecting else { continue }
            trial.reply = RESPWriter(version: client.reply.version)
            guard let steps = plan.add(request, &trial) else {
                isSimple = false
                continue
            }
            if !expiries.admit(steps, of: command, at: client.now) { isSimple = false }
        }
        let allKeys = keys + watched.map(\.key)
        if !watched.isEmpty || !client.canLockKeys, !client.canDecideTogether(allKeys) {
            guard client.canLockKeys || client.canDecideTogether(Array(Set(allKeys))) else {
                throw .severalSlots
            }
            // At one of several primaries a watched key can expire between its check and the steps, which would then find it absent.
            isSimple = false
        }
        if isSimple, commands.needsJournal(for: client) { isSimple = false }
        // Only a workspace finds out how much the edits add, and refuses too much; it holds about three copies of that.
        if plan.reach / 3 > client.configuration.maximumReplyByteCount { isSimple = false }
        self = isSimple && plan.hasSteps ? .steps(plan) : .optimisticTransaction(of: keys)
    }
}

/// The commands of a transaction as steps, and how their answers become replies.
struct TransactionPlan: Sendable {
    private enum Part: Sendable {
        /// A reply that needs no answer.
        case written([UInt8])
        case one(PendingReply)
        case several(CombinedReply, count: Int)
    }

    private var parts: [Part] = []
    private var steps: [SlotTransaction.Step] = []

    var hasSteps: Bool { !steps.isEmpty }

    /// The most that edits behind the ends of strings can add to them.
    var reach: Int {
        var offsets: [[UInt8]: Int] = [:]
        for step in steps where step.offset > RequestSize.largeByteCount {
            offsets[step.key] = max(offsets[step.key] ?? 0, min(step.offset, Int(Int32.max)))
        }
        return offsets.values.reduce(0, +)
    }

    /// Adds a command by running its handler on `client`, which must be a throwaway copy.
    ///
    /// Returns its steps, or `nil` if what it does depends on what it reads.
    mutating func add(_ request: RESPRequest, _ client: inout ClientState) -> ArraySlice<
        SlotTransaction.Step
    >? {
        do throws(CommandError) {
            let outcome = try CommandTable.standard.begin(request, &client)
            switch outcome {
            case .replied:
                parts.append(.written(client.reply.take()))
            case .perform(_, .bits(let query)) where query.mayEndEarly:
                return nil
            case .perform(let request, let reply):
                return add([request], .one(reply), reading: reply.part, &client)
            case .performAll(let requests, let reply):
                return add(requests, .several(reply, count: requests.count), reading: reply.part, &client)
            case .proceed, .conclude, .attempt, .runOptimistically, .block, .clusterQuery, .track,
                .invalidate,
                .administer, .resubscribe, .monitor, .close:
                return nil
            }
        } catch {
            client.reply.writeError(error.message)
            parts.append(.written(client.reply.take()))
        }
        return []
    }

    private mutating func add(
        _ requests: [CacheRequest], _ part: Part, reading valuePart: ValuePart, _ client: inout ClientState
    ) -> ArraySlice<SlotTransaction.Step>? {
        if let refusal = requests.firstInvalidKey {
            client.reply.writeError(CommandError(refusal, isUpdate: true).message)
            parts.append(.written(client.reply.take()))
            return []
        }
        for request in requests {
            switch request {
            case .read(let key, _, _), .boundedRead(let key, _), .orderedRead(let key, _):
                steps.append(
                    .read(key: key, extent: valuePart != .whole ? .parts([valuePart]) : .whole))
            case .update(let update, _):
                steps.append(.update(update))
            case .transaction: return nil
            }
        }
        parts.append(part)
        return steps.suffix(requests.count)
    }

    /// Executes the steps atomically, unless a watched key has changed.
    ///
    /// - Precondition: there are steps.
    func begin(
        _ commands: QueuedCommands, watching watched: [SlotTransaction.Requirement], _ client: ClientState
    ) -> CommandOutcome {
        let hasExpiries = steps.contains {
            if case .update(let update) = $0 { update.expiry.time != nil } else { false }
        }
        // A TTL must not count from before the wait for the locks, which under load can be longer than the TTL.
        let renewal: Coordination.Renewal = { [count = steps.count] delay, client in
            var later = client
            later.now = client.now + delay
            guard case .steps(let plan)? = try? TransactionForm(commands, watching: watched, later),
                plan.steps.count == count
            else { return nil }
            return (plan.steps, plan.continuation(of: commands))
        }
        return Coordination.carryOut(
            SlotTransaction(requiring: watched, steps: steps), for: client,
            renewal: hasExpiries ? renewal : nil,
            then: continuation(of: commands))
    }

    private func continuation(of commands: QueuedCommands) -> Coordination.Continuation {
        { answers, client throws(CommandError) in
            if let answers {
                try write(answers, to: commands, &client)
            } else {
                client.reply.writeNullArray()
            }
            return .replied
        }
    }

    private func write(_ answers: [CacheAnswer], to commands: QueuedCommands, _ client: inout ClientState)
        throws(CommandError)
    {
        var (parts, rest) = (parts[...], answers[...])
        let remainder = try commands.writeReplies(to: &client) { _, _, client in
            switch parts.removeFirst() {
            case .written(let reply): client.reply.append(reply)
            case .one(let reply): client.write(reply, rest.removeFirst())
            case .several(let reply, let count):
                client.write(reply, Array(rest.prefix(count)))
                rest.removeFirst(count)
            }
        }
        client.transaction = Transaction(finishing: remainder)
    }
}

/// Finds the expiries in a transaction that a primary cannot apply at one instant, because it does not know when they were computed.
private struct PlannedExpiries {
    /// The keys to which the steps so far have given an expiry, and whether to fields.
    private var keys: [[UInt8]: Bool] = [:]

    /// Notes the steps of a command; returns `false` if the transaction has to run in a workspace.
    mutating func admit(
        _ steps: ArraySlice<SlotTransaction.Step>, of command: CommandSpecification, at now: WallTime
    ) -> Bool {
        let isOfFields = command.topics.contains(.hash) && FieldExpiryCommands.maySetExpiry(command)
        for step in steps {
            let earlier = keys.isEmpty ? nil : keys[step.key]
            // A field whose TTL has run out on the way would be gone for this step.
            guard earlier != true else { return false }
            guard case .update(let update) = step else { continue }
            // The primary extends a late expiry for later steps, which would revive a deleted key and falsify a comparison.
            if let time = update.expiry.time, time <= now { return false }
            if earlier != nil, case .ifExpiry(let condition) = update.condition, condition != .absent {
                return false
            }
            if isOfFields || update.expiry.time != nil { keys[step.key] = isOfFields }
        }
        return true
    }
}

extension QueuedCommands {
    /// Whether steps would lose something: the events of a command that has its own, or the tracking of a key read after a write.
    fileprivate func needsJournal(for client: ClientState) -> Bool {
        let (hasEvents, tracks) = (client.facilities.keyEvents.watchesRequests, client.tracksReads)
        guard hasEvents || tracks else { return false }
        var written: Set<[UInt8]> = []
        for (request, _) in atomicPart {
            guard let command = CommandTable.standard.specification(of: request) else { continue }
            if hasEvents, KeyEventNames(command: command.name) != nil { return true }
            guard tracks else { continue }
            let keys = command.keys.indices(in: request).map { request.bytes(at: $0) }
            if command.flags.contains(.readsOnly), !written.isDisjoint(with: keys) { return true }
            if command.flags.contains(.writes) { written.formUnion(keys) }
        }
        return false
    }

    /// Returns a transaction that runs the atomic part on copies of `keys`, unless a watched key has changed.
    func optimisticTransaction(of keys: [[UInt8]], watching watched: [SlotTransaction.Requirement])
        -> OptimisticTransaction
    {
        OptimisticTransaction(of: keys + watched.map(\.key), watching: watched, wholeKeyCount: 0) {
            (workspace, original) throws(CommandError) in
            var client = original
            defer {
                (original.scriptNanoseconds, original.random) = (client.scriptNanoseconds, client.random)
            }
            defer { original.hasReadTime = client.hasReadTime }
            let remainder = try writeReplies(to: &client) {
                request, earlierByteCount, client throws(CommandError) in
                if workspace.keepsJournal { workspace.noteBeginning(of: request, for: client) }
                var course = Workspace.Course.replied
                do throws(CommandError) {
                    // Continue after an interrupted command, so that one run also discovers the keys that later commands lack.
                    course = workspace.finish(try CommandTable.standard.begin(request, &client), &client)
                } catch {
                    client.reply.writeError(error.message)
                }
                guard course != .impossible else {
                    throw CommandError(
                        "EXECABORT Transaction discarded because of: a command cannot be atomic")
                }
                // Redis has no such limits, so no client expects the other commands to commit without this one.
                if let refusal = workspace.refusal {
                    throw CommandError(
                        message: Array("EXECABORT Transaction discarded because of: ".utf8) + refusal.message)
                }
                let maximum = client.configuration.maximumReplyByteCount
                guard earlierByteCount + client.reply.byteCount > maximum else { return }
                throw CommandError(
                    "ERR the replies of the transaction exceed the limit of \(maximum) bytes; nothing was done"
                )
            }
            (original.reply, workspace.remainder) = (client.reply, remainder)
        }
    }
}

import GridIdentity
import GridReplication
import GridStore

/// In which way a transaction can be carried out.
enum TransactionForm: Sendable {
    /// The commands are fixed steps that do not depend on what they read, and are executed atomically.
    case steps(TransactionPlan)
    /// What some of its commands do depends on what they find; see ``OptimisticTransaction``.
    case optimisticTransaction(of: [[UInt8]])
    /// The commands run one after the other, because older members prevent a cross-slot transaction or a command does more than use entries.
    case separate

    init(_ transaction: Transaction, _ client: ClientState) {
        var keys: [[UInt8]] = []
        for request in transaction.queue {
            let command = CommandTable.standard.specification(of: request)
            guard let command, !command.changesConnection else {
                self = .separate
                return
            }
            keys += command.keys.indices(in: request).map { client.keySpace.name(of: request.bytes(at: $0)) }
        }
        let allKeys = keys + transaction.watchedKeys.map(\.key)
        // Steps count a key once for each use, whereas an optimistic transaction copies each distinct key once.
        let fitsSteps = allKeys.count <= SlotTransaction.maximumStepCount
        guard !allKeys.isEmpty, client.canTransact(fitsSteps ? allKeys : Array(Set(allKeys))) else {
            self = .separate
            return
        }
        var (plan, isSimple) = (TransactionPlan(readsParts: client.facilities.slotJoining != nil), fitsSteps)
        var trial = client
        for request in transaction.queue {
            trial.reply = RESPWriter(version: client.reply.version)
            switch plan.add(request, &trial) {
            case .added: break
            case .dependsOnEntries: isSimple = false
            case .isAboutMore:
                self = .separate
                return
            }
        }
        // At one of several primaries a watched key can expire between its check and the steps, which would then find it absent.
        if !transaction.watchedKeys.isEmpty, !client.canDecideTogether(allKeys) { isSimple = false }
        if isSimple, transaction.needsJournal(for: client) { isSimple = false }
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

    /// The result of adding a command: it fits as steps, it depends on what it reads, or it does more than use entries.
    enum Addition {
        case added
        case dependsOnEntries
        case isAboutMore
    }

    private let readsParts: Bool
    private var parts: [Part] = []
    private var steps: [SlotTransaction.Step] = []

    /// Unless it `readsParts`, its steps read whole values also for commands such as `STRLEN`.
    init(readsParts: Bool) { self.readsParts = readsParts }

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
    mutating func add(_ request: RESPRequest, _ client: inout ClientState) -> Addition {
        // Do not begin a script, because the work would be thrown away.
        if CommandTable.standard.specification(of: request)?.keys.isOfScript ?? false {
            return .dependsOnEntries
        }
        do throws(CommandError) {
            let outcome = try CommandTable.standard.begin(request, &client)
            switch outcome {
            case .replied:
                parts.append(.written(client.reply.take()))
            case .perform(_, .bits(let query)) where readsParts && query.mayEndEarly:
                return .dependsOnEntries
            case .perform(let request, let reply):
                return add([request], .one(reply), reading: reply.part, &client)
            case .performAll(let requests, let reply):
                return add(requests, .several(reply, count: requests.count), reading: reply.part, &client)
            case .proceed, .conclude, .attempt, .runOptimistically, .block:
                return .dependsOnEntries
            case .clusterQuery, .track, .invalidate, .administer, .resubscribe, .monitor, .close:
                return .isAboutMore
            }
        } catch {
            client.reply.writeError(error.message)
            parts.append(.written(client.reply.take()))
        }
        return .added
    }

    private mutating func add(
        _ requests: [CacheRequest], _ part: Part, reading valuePart: ValuePart, _ client: inout ClientState
    ) -> Addition {
        if let refusal = requests.firstInvalidKey {
            client.reply.writeError(CommandError(refusal, isUpdate: true).message)
            parts.append(.written(client.reply.take()))
            return .added
        }
        for request in requests {
            switch request {
            case .read(let key, _, _), .boundedRead(let key, _), .orderedRead(let key, _):
                steps.append(
                    .read(key: key, extent: readsParts && valuePart != .whole ? .parts([valuePart]) : .whole))
            case .update(let update, _):
                steps.append(.update(update))
            case .transaction: return .dependsOnEntries
            }
        }
        parts.append(part)
        return .added
    }

    /// Executes the steps atomically, unless a watched key has changed.
    ///
    /// - Precondition: there are steps.
    func begin(_ queued: Transaction, _ client: ClientState) -> CommandOutcome {
        let transaction = SlotTransaction(requiring: queued.watchedKeys, steps: steps)
        return Coordination.carryOut(transaction, for: client) { answers, client in
            if let answers {
                write(answers, to: queued.queue, &client)
            } else {
                client.reply.writeNullArray()
            }
            return .replied
        }
    }

    private func write(_ answers: [CacheAnswer], to requests: [RESPRequest], _ client: inout ClientState) {
        client.reply.beginArray(count: parts.count)
        var rest = answers[...]
        for (part, request) in zip(parts, requests) {
            defer { client.reply.attributeErrors(to: request) }
            switch part {
            case .written(let reply): client.reply.append(reply)
            case .one(let reply): client.write(reply, rest.removeFirst())
            case .several(let reply, let count):
                client.write(reply, Array(rest.prefix(count)))
                rest.removeFirst(count)
            }
        }
    }
}

extension Transaction {
    /// Whether steps would lose something: the events of a command that has its own, or the tracking of a key read after a write.
    fileprivate func needsJournal(for client: ClientState) -> Bool {
        let (hasEvents, tracks) = (client.facilities.keyEvents.watchesRequests, client.tracksReads)
        guard hasEvents || tracks else { return false }
        var written: Set<[UInt8]> = []
        for request in queue {
            guard let command = CommandTable.standard.specification(of: request) else { continue }
            if hasEvents, KeyEventNames(command: command.name) != nil { return true }
            guard tracks else { continue }
            let keys = command.keys.indices(in: request).map { request.bytes(at: $0) }
            if command.flags.contains(.readsOnly), !written.isDisjoint(with: keys) { return true }
            if command.flags.contains(.writes) { written.formUnion(keys) }
        }
        return false
    }

    /// Returns a transaction that runs the queued commands on copies of `keys`, unless a watched key has changed.
    func optimisticTransaction(of keys: [[UInt8]]) -> OptimisticTransaction {
        OptimisticTransaction(of: keys + watchedKeys.map(\.key), watching: watchedKeys, wholeKeyCount: 0) {
            (workspace, original) throws(CommandError) in
            var client = original
            defer { (original.reply, original.scriptNanoseconds) = (client.reply, client.scriptNanoseconds) }
            defer { original.random = client.random }
            client.reply.beginArray(count: queue.count)
            for request in queue {
                defer { client.reply.attributeErrors(to: request) }
                if workspace.keepsJournal { workspace.noteBeginning(of: request, for: client) }
                do throws(CommandError) {
                    let outcome = try CommandTable.standard.begin(request, &client)
                    // Continue after an interrupted command, so that one run also discovers the keys that later commands lack.
                    _ = workspace.finish(outcome, &client)
                } catch {
                    client.reply.writeError(error.message)
                }
                let maximum = client.configuration.maximumReplyByteCount
                guard client.reply.byteCount > maximum else { continue }
                // The error replaces the replies so far; nothing has been committed.
                client.reply = RESPWriter(version: client.reply.version)
                throw CommandError(
                    "ERR the replies of the transaction exceed the limit of \(maximum) bytes; nothing was done"
                )
            }
        }
    }
}

private import GridDeterminism
private import GridReplication
private import GridStore
private import GridVersioning

// MULTI and what belongs to it; see ``Transaction``.
extension CommandTable {
    static func begin(
        _ request: RESPRequest, _ client: inout ClientState
    ) throws(CommandError) -> CommandOutcome {
        guard !client.transaction.isQueueing else { throw CommandError("ERR MULTI calls can not be nested") }
        client.transaction.begin()
        client.reply.writeOkay()
        return .replied
    }

    static func discard(
        _ request: RESPRequest, _ client: inout ClientState
    ) throws(CommandError) -> CommandOutcome {
        guard client.transaction.isQueueing else { throw CommandError("ERR DISCARD without MULTI") }
        client.transaction = Transaction()
        client.reply.writeOkay()
        return .replied
    }

    /// `EXEC`: executes the queued commands, unless a watched key has changed.
    static func execute(
        _ request: RESPRequest, _ client: inout ClientState
    ) throws(CommandError) -> CommandOutcome {
        let transaction = client.transaction
        guard transaction.isQueueing else { throw CommandError("ERR EXEC without MULTI") }
        client.transaction = Transaction()
        guard !transaction.isSpoilt else {
            throw CommandError("EXECABORT Transaction discarded because of previous errors.")
        }
        let commands = try QueuedCommands(of: transaction)
        guard commands.hasAtomicPart else {
            client.transaction = Transaction(finishing: try commands.writeReplies(to: &client) { _, _, _ in })
            return .replied
        }
        client.random = client.random.split()
        switch try TransactionForm(commands, watching: transaction.watchedKeys, client) {
        case .steps(let plan):
            let outcome = plan.begin(commands, watching: transaction.watchedKeys, client)
            return client.trackingReads(of: transaction.queue, before: outcome)
        case .optimisticTransaction(let keys):
            return try commands.optimisticTransaction(of: keys, watching: transaction.watchedKeys).begin(
                &client)
        }
    }

    static func watch(
        _ request: RESPRequest, _ client: inout ClientState
    ) throws(CommandError) -> CommandOutcome {
        guard !client.transaction.isQueueing else {
            throw CommandError("ERR WATCH inside MULTI is not allowed")
        }
        let keys = request.bytes(from: 1)
        return .proceed(keys.map { .orderedRead(key: $0, watches: true) }) { answers, client in
            client.transaction.watch(
                zip(keys, answers).map { key, answer in
                    guard let absence = answer.entry, absence.isRemoved else {
                        return SlotTransaction.Requirement(
                            key: key, version: answer.entry?.version,
                            deadline: answer.entry?.kind == .hash ? answer.entry?.expiry : nil)
                    }
                    return SlotTransaction.Requirement(
                        key: key, version: nil, absentSince: absence.version.timestamp)
                })
            client.reply.writeOkay()
            return .replied
        }
    }

    /// `UNWATCH`: does nothing within a transaction, because `EXEC` has already checked the watched keys.
    static func unwatch(_ request: RESPRequest, _ client: inout ClientState) -> CommandOutcome {
        if !client.transaction.isExecuting { client.transaction = Transaction() }
        client.reply.writeOkay()
        return .replied
    }
}

extension ClientState {
    /// Keeps a command for `EXEC`.
    mutating func queue(_ request: RESPRequest) throws(CommandError) {
        let maximum = configuration.limits.maximumRequestByteCount
        guard transaction.queuedByteCount + request.byteCount <= maximum else {
            transaction.spoil()
            throw CommandError(
                "ERR the transaction is too long: its commands may have \(maximum) bytes together")
        }
        transaction.append(request)
        reply.writeSimpleString("QUEUED")
    }
}

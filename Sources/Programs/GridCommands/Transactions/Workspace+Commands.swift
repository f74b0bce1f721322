import GridNode
import GridReplication
import GridStore

/// Running Redis commands on the copies.
extension Workspace {
    /// How a command ended in the workspace.
    enum Course: Hashable, Sendable {
        case replied
        /// The command needs an answer from the cluster, and all commands must run again once that has arrived.
        case interrupted
        /// The command does more than use entries, so it cannot run in a workspace; no reply was written.
        case impossible
    }

    /// Whether ``noteBeginning(of:for:)`` has anything to do.
    var keepsJournal: Bool {
        // The getter is mutating because the compiler would otherwise copy the whole workspace to borrow from it.
        mutating get { events != nil || reads != nil }
    }

    /// Tells the journals that a command of a script or a transaction begins.
    mutating func noteBeginning(of request: RESPRequest, for client: borrowing ClientState) {
        guard let command = CommandTable.standard.specification(of: request) else { return }
        events?.begin(command)
        reads?.noteRead(of: client.namesRead(by: request))
    }

    /// Does what a command needs, and writes its reply.
    mutating func finish(_ outcome: CommandOutcome, _ client: inout ClientState) -> Course {
        switch outcome {
        case .replied:
            return .replied
        case .runOptimistically(let optimisticTransaction):
            return perform(optimisticTransaction, &client)
        case .block(let blocking):
            blocking.writeNothing(to: &client.reply)
            return .replied
        case .clusterQuery(let clusterQuery, let continuation):
            guard KeyListings.canAmend(clusterQuery) else { return .impossible }
            guard var found = findings.findings(of: clusterQuery) else { return .interrupted }
            amend(&found, of: clusterQuery)
            do throws(CommandError) {
                return finish(try continuation(found, &client), &client)
            } catch {
                client.reply.writeError(error.message)
                return .replied
            }
        case .perform(let request, var reply):
            if let refusal = Replica.problem(withKey: request.key) {
                client.reply.writeError(CommandError(refusal, isUpdate: true).message)
                return .replied
            }
            if case .bits(let query) = reply, query.mayEndEarly {
                reply = .bits(shortened(query, of: request.key))
            }
            guard let answer = answer(request, part: reply.part) else { return .interrupted }
            client.write(reply, answer)
            return .replied
        case .performAll(let requests, let reply):
            guard let answers = answers(to: requests, part: reply.part, &client) else { return .interrupted }
            if !answers.isEmpty { client.write(reply, answers) }
            return .replied
        case .proceed(let requests, let part, let continuation):
            guard let answers = answers(to: requests, part: part, &client) else { return .interrupted }
            guard !answers.isEmpty else { return .replied }
            do throws(CommandError) {
                return finish(try continuation(answers, &client), &client)
            } catch {
                client.reply.writeError(error.message)
                return .replied
            }
        case .administer(.publish(let message)):
            do throws(CommandError) {
                try publish(message)
                client.reply.writeInteger(Int64(client.facilities.receiverCount(Topic(of: message))))
            } catch {
                client.reply.writeError(error.message)
            }
            return .replied
        case .conclude, .attempt, .track, .invalidate, .administer, .resubscribe, .monitor, .close:
            return .impossible
        }
    }

    /// Carries out a nested optimistic transaction; if it fails, it has changed nothing.
    private mutating func perform(_ optimisticTransaction: OptimisticTransaction, _ client: inout ClientState)
        -> Course
    {
        // Set the earlier replies aside, because a script would mistake them for the reply to its first call.
        var earlier = RESPWriter(version: client.reply.version)
        swap(&client.reply, &earlier)
        defer {
            earlier.append(client.reply)
            swap(&client.reply, &earlier)
        }
        do throws(CommandError) {
            try atomically { workspace throws(CommandError) in
                try optimisticTransaction.perform(&workspace, &client)
            }
            if client.reply.byteCount == 0 {
                optimisticTransaction.withoutReply?.writeNothing(to: &client.reply)
            }
        } catch {
            client.reply.writeError(error.message)
        }
        return findings.isStuck ? .interrupted : .replied
    }

    /// Answers a request for a command that is written without continuations; throws if the key is invalid or the run has to stop.
    mutating func require(_ request: CacheRequest) throws(CommandError) -> CacheAnswer {
        if let refusal = Replica.problem(withKey: request.key) { throw CommandError(refusal, isUpdate: true) }
        guard let answer = answer(request) else { throw CommandError("ERR the command has to run again") }
        return answer
    }

    mutating func operate(
        _ operation: CollectionOperation, on key: [UInt8], for client: borrowing ClientState
    ) throws(CommandError) -> CollectionResult {
        try require(client.operate(operation, on: key)).collection
    }

    /// Makes `key` hold what `filling` puts into a new collection, and replies how many elements that is.
    mutating func replace(_ key: [UInt8], by filling: CollectionOperation, for client: inout ClientState)
        throws(CommandError)
    {
        _ = try require(client.change(EntryUpdate(key: key, value: .delete)))
        client.reply.writeInteger(try operate(filling, on: key, for: client).number)
    }

    /// Returns the answers; an empty array after writing the error for an invalid key or a refusal, or `nil` if the primary has to be asked first.
    private mutating func answers(
        to requests: [CacheRequest], part: ValuePart = .whole, _ client: inout ClientState
    ) -> [CacheAnswer]? {
        if let refusal = requests.firstInvalidKey {
            client.reply.writeError(CommandError(refusal, isUpdate: true).message)
            return []
        }
        let answers = requests.compactMap { answer($0, part: part) }
        guard answers.count == requests.count else { return nil }
        guard let refusal, answers.contains(where: { if case .failed = $0 { true } else { false } }) else {
            return answers
        }
        client.reply.writeError(refusal.message)
        return []
    }
}

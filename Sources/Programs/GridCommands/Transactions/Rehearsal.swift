import GridNode
import GridReplication

/// Commands that seem to be carried out at one moment, although what they do depends on what they find.
///
/// They are carried out on copies of the entries; then the first owner of the keys makes their changes together, if the entries
/// that they looked at are still the same. Otherwise everything begins again. A key that nobody has announced is found out when
/// a command wants it, and then everything begins again, too.
struct Rehearsal: Sendable {
    /// How often others may change the entries in between before the client is told to come back later.
    private static let maximumConflictCount = 100
    /// How many entries there may be.
    private static let maximumKeyCount = SlotTransaction.maximumStepCount

    /// The keys of which copies are needed, as far as they are known.
    var keys: [[UInt8]]
    /// What `WATCH` has found; when any of it has changed, the reply is a null array.
    private let watched: [SlotTransaction.Requirement]
    /// Carries out the commands and writes their replies, and changes nothing else of the client; called again when everything begins again.
    let perform: @Sendable (inout Workspace, inout ClientState) throws(CommandError) -> Void
    private var conflictCount = 0

    init(
        of keys: [[UInt8]], watching watched: [SlotTransaction.Requirement] = [],
        _ perform: @escaping @Sendable (inout Workspace, inout ClientState) throws(CommandError) -> Void
    ) {
        self.keys = keys
        self.watched = watched
        self.perform = perform
    }

    /// Has the steps of one command carried out at once if one owner decides about `keys`, and otherwise one after the other.
    static func ofOneCommand(
        _ keys: [[UInt8]], _ client: inout ClientState,
        _ steps: @escaping @Sendable (ClientState) -> CommandOutcome
    ) throws(CommandError) -> CommandOutcome {
        guard client.canDecideTogether(keys) else { return steps(client) }
        let rehearsal = Rehearsal(of: keys) { workspace, client in
            _ = workspace.finish(steps(client), &client)
        }
        return try rehearsal.begin(&client)
    }

    /// Whether a read and a conditional update do, which cost less than transactions.
    private var isOfOneKey: Bool { keys.count == 1 && watched.isEmpty }

    /// Gets the copies and carries out the commands.
    func begin(_ client: inout ClientState) throws(CommandError) -> CommandOutcome {
        guard !keys.isEmpty else { return try carryOut(on: Workspace([], [], client), &client) }
        guard keys.count <= Self.maximumKeyCount else {
            throw CommandError("ERR at most \(Self.maximumKeyCount) keys are changed together")
        }
        if isOfOneKey {
            return .proceed([.orderedRead(key: keys[0])]) { answers, client throws(CommandError) in
                try carryOut(on: Workspace(keys, answers, client), &client)
            }
        }
        guard client.canDecideTogether(keys) else { throw .severalSlots }
        let reading = SlotTransaction(requiring: watched, steps: keys.map { .read(key: $0) })
        return .proceed([client.decide(reading)]) { answers, client throws(CommandError) in
            guard let entries = answers[0].steps else {
                client.reply.writeNullArray()
                return .replied
            }
            if let error = CommandError(failuresOf: entries, isUpdate: false) { throw error }
            return try carryOut(on: Workspace(keys, entries, client), &client)
        }
    }

    private func carryOut(
        on copies: consuming Workspace, _ client: inout ClientState
    ) throws(CommandError) -> CommandOutcome {
        var workspace = copies
        var replies = RESPWriter(version: client.reply.version)
        do {
            swap(&client.reply, &replies)
            defer { swap(&client.reply, &replies) }
            try perform(&workspace, &client)
        }
        guard workspace.missingKeys.isEmpty else {
            var next = self
            next.keys += workspace.missingKeys
            return try next.begin(&client)
        }
        if isOfOneKey, let update = workspace.singleChange {
            try checkLength(of: update, client)
            let concern = client.configuration.writeConcern
            return .proceed([.update(update, concern: concern == .local ? .one : concern)]) {
                [replies] answers, client throws(CommandError) in
                guard answers[0].update.isApplied else { return try beginAgain(&client) }
                client.reply.append(replies)
                return .replied
            }
        }
        guard !isOfOneKey, let changes = workspace.changes(watching: watched) else {
            client.reply.append(replies)
            return .replied
        }
        // An owner would leave out the one value that is too long, and make the other changes.
        for case .update(let update) in changes.steps { try checkLength(of: update, client) }
        return .proceed([client.decide(changes)]) { [replies] answers, client throws(CommandError) in
            guard let results = answers[0].steps else { return try beginAgain(&client) }
            if let error = CommandError(failuresOf: results, isUpdate: true) { throw error }
            client.reply.append(replies)
            return .replied
        }
    }

    private func checkLength(of update: EntryUpdate, _ client: borrowing ClientState) throws(CommandError) {
        do {
            try client.facilities.replica?.check(valueByteCount: update.operand.count, forKey: update.key)
        } catch {
            throw CommandError(error, isUpdate: true)
        }
    }

    private func beginAgain(_ client: inout ClientState) throws(CommandError) -> CommandOutcome {
        var next = self
        next.conflictCount += 1
        guard next.conflictCount < Self.maximumConflictCount else {
            throw CommandError(
                "BUSY others changed the keys \(next.conflictCount) times meanwhile; nothing was done, try again later"
            )
        }
        return try next.begin(&client)
    }
}

extension CommandError {
    static var severalSlots: CommandError {
        CommandError("CROSSSLOT Keys in request don't hash to the same slot")
    }
}

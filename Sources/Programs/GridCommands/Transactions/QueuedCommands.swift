/// The commands of an `EXEC`, divided into those that are executed atomically and those that are deferred until after the commit.
///
/// A deferred command changes no key, so nobody can observe that it runs later. It does not run if a watched key has changed. Its reply
/// takes its place among the others.
struct QueuedCommands: Sendable {
    enum Role: Sendable {
        /// It names keys, or is a script.
        case keyed
        /// It has to see the keys and the time as the keyed commands around it do.
        case observing
        /// A later script has to find its effect, or to publish after it.
        case preparing
        /// `SELECT`, which applies to the later keyed commands, and then to the connection.
        case selecting
        /// It is deferred, although later keyed commands would depend on it.
        case setting
        /// It removes keys without naming them, at all members, and cannot take locks.
        case sweeping
        case deferred
    }

    private let commands: [(request: RESPRequest, role: Role)]
    /// If not, all commands are deferred.
    let hasAtomicPart: Bool

    /// Throws if the commands cannot take effect atomically.
    init(of transaction: Transaction) throws(CommandError) {
        let specifications = transaction.queue.map(CommandTable.standard.specification)
        let lastScript = specifications.lastIndex { $0?.keys.isOfScript == true } ?? 0
        let roles = specifications.enumerated().map { index, command -> Role in
            let role = command?.role ?? .deferred
            return role == .preparing && index >= lastScript ? .deferred : role
        }
        let lastKeyed = roles.lastIndex(of: .keyed)
        hasAtomicPart = lastKeyed != nil || !transaction.watchedKeys.isEmpty
        commands = zip(transaction.queue, roles).map { ($0, $1) }
        func refusal(at index: Int, _ reason: String) -> CommandError {
            let name = specifications[index]?.name ?? ""
            return CommandError("EXECABORT Transaction discarded because of: '\(name)' \(reason)")
        }
        if let index = roles.firstIndex(of: .sweeping),
            hasAtomicPart || roles.lastIndex(of: .sweeping) != index
        {
            throw refusal(at: index, "cannot be atomic with WATCH or other changes; send it outside of MULTI")
        }
        if let lastKeyed, let index = roles[..<lastKeyed].firstIndex(of: .setting) {
            throw refusal(at: index, "cannot apply to the rest of a transaction; send it before MULTI")
        }
    }

    /// The commands of the atomic part, with each `SELECT`.
    var atomicPart: [(request: RESPRequest, role: Role)] {
        commands.filter { !$0.role.isDeferred || $0.role == .selecting }
    }

    /// Writes the beginning of the reply, up to the first deferred command; returns the rest of it.
    ///
    /// `write` writes the reply of each command of the ``atomicPart``, and is told how many bytes were set aside so far.
    func writeReplies(
        to client: inout ClientState,
        _ write: (RESPRequest, _ earlierByteCount: Int, inout ClientState) throws(CommandError) -> Void
    ) throws(CommandError) -> [Transaction.Remainder] {
        var (rest, output, byteCount) = ([Transaction.Remainder](), RESPWriter?.none, 0)
        client.reply.beginArray(count: commands.count)
        for (request, role) in commands {
            guard role.isDeferred || !hasAtomicPart else {
                try write(request, byteCount, &client)
                client.reply.attributeErrors(to: request)
                continue
            }
            let fresh = RESPWriter(version: client.reply.version)
            let replies = exchange(&client.reply, with: fresh)
            byteCount += replies.byteCount
            if output == nil {
                output = replies
            } else if replies.byteCount > 0 {
                rest.append(.replies(replies))
            }
            rest.append(.command(request))
            guard role == .selecting, hasAtomicPart else { continue }
            try write(request, byteCount, &client)
            client.reply = fresh
        }
        if let output { rest.append(.replies(exchange(&client.reply, with: output))) }
        return rest
    }
}

extension QueuedCommands.Role {
    fileprivate var isDeferred: Bool {
        switch self {
        case .keyed, .observing, .preparing: false
        case .selecting, .setting, .sweeping, .deferred: true
        }
    }
}

extension CommandSpecification {
    fileprivate var role: QueuedCommands.Role {
        // `OBJECT FREQ` reports the members' statistics, not the entry.
        guard keys == .none || keys.areChannels else { return name == "object|freq" ? .deferred : .keyed }
        if flags.contains(.writes) { return .sweeping }
        if flags.contains(.readsOnly) { return .observing }
        return switch name {
        case "time": .observing
        case "publish", "spublish", "script|load": .preparing
        case "select": .selecting
        case "auth", "hello", "concern.set", "client|tracking", "client|caching", "client|reply",
            "script|flush":
            .setting
        default: .deferred
        }
    }
}

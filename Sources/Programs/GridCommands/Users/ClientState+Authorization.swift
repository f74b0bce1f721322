import GridDeterminism

/// What a client may do.
extension ClientState {
    /// Requires that the client may carry out a request.
    func authorize(_ request: RESPRequest, as command: CommandSpecification) throws(CommandError) {
        guard let user else {
            guard command.flags.contains(.withoutAuthentication) else {
                throw CommandError("NOAUTH Authentication required.")
            }
            return
        }
        guard !command.flags.contains(.withoutAuthentication) else { return }
        // If all selectors refuse, report the refusal of the one that passed the most checks: command, then keys, then channels.
        var (coversCommand, coversKeys) = (false, false)
        for permissions in user.permissions where permissions.cover(command, in: request) {
            coversCommand = true
            let hasKeys = command.keys.indices(in: request).allSatisfy {
                permissions.cover(
                    key: request.bytes(at: $0), for: KeyAccess(of: request, at: $0, as: command))
            }
            guard hasKeys, !command.flags.contains(.writesAnyKey) || permissions.coverAllKeys(for: .write)
            else { continue }
            coversKeys = true
            if request.topics(of: command).allSatisfy(permissions.cover) { return }
        }
        guard coversCommand else {
            throw CommandError(
                "NOPERM User \(user.name) has no permissions to run the '\(command.name)' command")
        }
        throw CommandError("NOPERM No permissions to access a \(coversKeys ? "channel" : "key")")
    }

    /// Until when a request that may hold a password has to wait; `nil` when it goes ahead now.
    mutating func throttleEnd(of request: RESPRequest, in table: CommandTable, at now: WallTime) -> WallTime?
    {
        guard let users = facilities.users, request.refusal == nil,
            user == nil || table.specification(of: request)?.flags.contains(.withoutAuthentication) == true
        else { return nil }
        let end = attemptDueAt ?? users.delay(for: connection.remoteHost, at: now).map { now + $0 }
        attemptDueAt = end.flatMap { now < $0 ? $0 : nil }
        return attemptDueAt
    }
}

extension RESPRequest {
    /// The channels or patterns that a command subscribes or publishes to.
    fileprivate func topics(of command: CommandSpecification) -> [Topic] {
        switch command.name {
        case "subscribe", "ssubscribe": bytes(from: 1).map { Topic(.channel, $0) }
        case "psubscribe": bytes(from: 1).map { Topic(.pattern, $0) }
        case "publish", "spublish": [Topic(.channel, bytes(at: 1))]
        default: []
        }
    }
}

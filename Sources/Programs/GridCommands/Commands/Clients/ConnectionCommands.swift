import GridIdentity

// Commands about the connection itself, except the subcommands of CLIENT.
extension CommandTable {
    static func ping(
        _ request: RESPRequest, _ client: inout ClientState
    ) throws(CommandError) -> CommandOutcome {
        guard request.count <= 2 else { throw .wrongArgumentCount(of: "ping") }
        guard !client.isListeningOnly else {
            client.reply.beginArray(count: 2)
            client.reply.writeBulk("pong")
            client.reply.writeBulk(request.count == 2 ? request.bytes(at: 1) : [])
            return .replied
        }
        switch request.count {
        case 1: client.reply.writeSimpleString("PONG")
        default: client.reply.writeBulk(request.span(at: 1))
        }
        return .replied
    }

    static func echo(_ request: RESPRequest, _ client: inout ClientState) -> CommandOutcome {
        client.reply.writeBulk(request.span(at: 1))
        return .replied
    }

    static func quit(_ request: RESPRequest, _ client: inout ClientState) -> CommandOutcome {
        if !client.subscriptions.isEmpty { client.beginUnsubscribing() }
        client.reply.writeOkay()
        return .close
    }

    static func reset(_ request: RESPRequest, _ client: inout ClientState) -> CommandOutcome {
        let changes = client.reset()
        client.reply.writeSimpleString("RESET")
        return changes.isEmpty ? .replied : .resubscribe(changes)
    }

    static func select(
        _ request: RESPRequest, _ client: inout ClientState
    ) throws(CommandError) -> CommandOutcome {
        guard let index = request.integer(at: 1) else { throw .notAnInteger }
        guard Int32(exactly: index) != nil else {
            throw CommandError("ERR value is out of range, value must between \(Int32.min) and \(Int32.max)")
        }
        guard let keySpace = KeySpace(number: index) else {
            throw CommandError("ERR DB index is out of range")
        }
        // In another database a key is stored under a name with another slot, so cluster clients would ask the wrong node.
        guard keySpace == .zero || !client.configuration.isCluster else {
            throw CommandError("ERR SELECT is not allowed in cluster mode")
        }
        client.keySpace = keySpace
        client.reply.writeOkay()
        return .replied
    }

    /// `AUTH [user] password`.
    static func auth(
        _ request: RESPRequest, _ client: inout ClientState
    ) throws(CommandError) -> CommandOutcome {
        guard request.count <= 3 else { throw .syntax }
        let standard = client.facilities.users == nil ? .everybody : client.facilities.users?.anonymousUser
        if request.count == 2, standard != nil {
            throw CommandError(
                "ERR AUTH <password> called without any password configured for the default user. "
                    + "Are you sure your configuration is correct?")
        }
        let name = request.count == 3 ? request.text(at: 1) : User.nobody.name
        client.become(try client.authenticate(name, request.bytes(at: request.count - 1)))
        client.reply.writeOkay()
        return .replied
    }

    /// `HELLO [version [AUTH user password] [SETNAME name]]`: nothing changes when any part is refused.
    static func hello(
        _ request: RESPRequest, _ client: inout ClientState
    ) throws(CommandError) -> CommandOutcome {
        var version = client.reply.version
        var name = client.name
        var user = client.user
        if request.count > 1 {
            guard let number = request.integer(at: 1) else {
                throw CommandError("ERR Protocol version is not an integer or out of range")
            }
            guard let known = UInt8(exactly: number).flatMap(RESPVersion.init) else {
                throw CommandError("NOPROTO unsupported protocol version")
            }
            version = known
        }
        var index = 2
        while index < request.count {
            if request.isKeyword("AUTH", at: index), index + 2 < request.count {
                user = try client.authenticate(request.text(at: index + 1), request.bytes(at: index + 2))
                index += 3
            } else if request.isKeyword("SETNAME", at: index), index + 1 < request.count {
                name = try clientName(request, at: index + 1)
                index += 2
            } else {
                throw .unknownOption("Syntax error in HELLO option", request, at: index)
            }
        }
        guard user != nil else {
            throw CommandError(
                "NOAUTH HELLO must be called with the client already authenticated, otherwise the HELLO AUTH "
                    + "<user> <pass> option can be used to authenticate the client and select the RESP protocol version at "
                    + "the same time")
        }
        client.become(user)
        client.reply.version = version
        client.name = name
        introduceServer(to: &client)
        return .replied
    }

    private static func introduceServer(to client: inout ClientState) {
        let (isSentinel, zone) = (client.configuration.dialect == .sentinel, client.configuration.zone)
        client.reply.beginMap(count: 6 + (isSentinel ? 0 : 1) + (zone.isEmpty ? 0 : 1))
        client.reply.writeBulk("server")
        client.reply.writeBulk("redis")
        client.reply.writeBulk("version")
        client.reply.writeBulk(client.configuration.advertisedRedisVersion)
        client.reply.writeBulk("proto")
        client.reply.writeInteger(Int64(client.reply.version.rawValue))
        client.reply.writeBulk("id")
        client.reply.writeInteger(client.connection.id)
        client.reply.writeBulk("mode")
        client.reply.writeBulk(
            isSentinel ? "sentinel" : client.configuration.isCluster ? "cluster" : "standalone")
        if !isSentinel {
            client.reply.writeBulk("role")
            client.reply.writeBulk(client.reportedMaster == nil ? "master" : "replica")
        }
        client.reply.writeBulk("modules")
        client.reply.beginArray(count: 0)
        guard !zone.isEmpty else { return }
        client.reply.writeBulk("availability_zone")
        client.reply.writeBulk(zone)
    }
}

extension ClientState {
    /// Checks a user name and password, and returns the user.
    ///
    /// If no users are configured, the default user is accepted with any password.
    func authenticate(_ name: String, _ password: [UInt8]) throws(CommandError) -> User {
        guard let users = facilities.users else {
            guard name == User.everybody.name else {
                throw CommandError("WRONGPASS invalid username-password pair or user is disabled.")
            }
            return .everybody
        }
        // A command within `EXEC` cannot be delayed, so a throttled attempt is refused instead.
        guard !transaction.isExecuting || users.delay(for: connection.remoteHost, at: now) == nil else {
            throw CommandError(
                "WRONGPASS too many failed attempts from this address; authenticate outside of MULTI")
        }
        return try users.authenticate(name, password, from: connection.remoteHost, at: now)
    }
}

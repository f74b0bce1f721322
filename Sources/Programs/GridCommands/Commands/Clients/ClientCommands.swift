import GridDeterminism
import GridIdentity

// The subcommands of CLIENT.
extension CommandTable {
    /// Reads a name for the connection: empty, or printable ASCII without spaces.
    static func clientName(_ request: RESPRequest, at index: Int) throws(CommandError) -> [UInt8] {
        let name = request.bytes(at: index)
        guard isPrintable(name) else {
            throw CommandError("ERR Client names cannot contain spaces, newlines or special characters.")
        }
        return name
    }

    private static func isPrintable(_ text: [UInt8]) -> Bool {
        text.allSatisfy { (0x21...0x7E).contains($0) }
    }

    static func clientSetName(
        _ request: RESPRequest, _ client: inout ClientState
    ) throws(CommandError) -> CommandOutcome {
        client.name = try clientName(request, at: 2)
        client.reply.writeOkay()
        return .replied
    }

    static func clientGetName(_ request: RESPRequest, _ client: inout ClientState) -> CommandOutcome {
        if client.name.isEmpty {
            client.reply.writeNull()
        } else {
            client.reply.writeBulk(client.name)
        }
        return .replied
    }

    static func clientSetInfo(
        _ request: RESPRequest, _ client: inout ClientState
    ) throws(CommandError) -> CommandOutcome {
        let value = request.bytes(at: 3)
        let isName = request.isKeyword("LIB-NAME", at: 2)
        guard isName || request.isKeyword("LIB-VER", at: 2) else {
            throw .unknownOption("Unrecognized option", request, at: 2)
        }
        guard isPrintable(value) else {
            let attribute = isName ? "lib-name" : "lib-ver"
            throw CommandError("ERR \(attribute) cannot contain spaces, newlines or special characters.")
        }
        if isName { client.libraryName = value } else { client.libraryVersion = value }
        client.reply.writeOkay()
        return .replied
    }

    static func clientID(_ request: RESPRequest, _ client: inout ClientState) -> CommandOutcome {
        client.reply.writeInteger(client.connection.id)
        return .replied
    }

    static func clientInfo(_ request: RESPRequest, _ client: inout ClientState) -> CommandOutcome {
        client.reply.writeVerbatim(
            client.description(at: client.now, inputByteCount: request.buffer.count - request.start))
        return .replied
    }

    /// `CLIENT LIST [TYPE type | ID id …]`: the connections of this node.
    static func clientList(
        _ request: RESPRequest, _ client: inout ClientState
    ) throws(CommandError) -> CommandOutcome {
        var selection = ClientSelection()
        if request.count == 4, request.isKeyword("TYPE", at: 2) {
            selection.kind = try ClientSelection.Kind(request, at: 3)
        } else if request.count > 3, request.isKeyword("ID", at: 2) {
            var ids: Set<Int64> = []
            for index in 3..<request.count {
                guard let id = request.integer(at: index), id >= 0 else {
                    throw CommandError("ERR Invalid client ID")
                }
                ids.insert(id)
            }
            selection.ids = ids
        } else if request.count != 2 {
            throw .syntax
        }
        return .administer(.listClients(selection))
    }

    /// `CLIENT KILL address`, or `CLIENT KILL [ID id] [TYPE type] [USER name] [ADDR address] [LADDR address] [SKIPME yes | no]`.
    static func clientKill(
        _ request: RESPRequest, _ client: inout ClientState
    ) throws(CommandError) -> CommandOutcome {
        var selection = ClientSelection()
        guard request.count > 3 else {
            selection.remoteAddress = request.text(at: 2)
            selection.isOne = true
            return .administer(.endClients(selection))
        }
        guard request.count % 2 == 0 else { throw .syntax }
        selection.excludedID = client.connection.id
        for index in stride(from: 2, to: request.count, by: 2) {
            try selection.narrow(request, at: index, client)
        }
        return .administer(.endClients(selection))
    }

    /// `CLIENT UNBLOCK id [TIMEOUT | ERROR]`.
    static func clientUnblock(
        _ request: RESPRequest, _ client: inout ClientState
    ) throws(CommandError) -> CommandOutcome {
        guard request.count <= 4 else { throw .wrongArgumentCount(of: "client|unblock") }
        guard request.count == 3 || request.isKeyword("TIMEOUT", at: 3) || request.isKeyword("ERROR", at: 3)
        else {
            throw CommandError("ERR CLIENT UNBLOCK reason should be TIMEOUT or ERROR")
        }
        let isError = request.count == 4 && request.isKeyword("ERROR", at: 3)
        return .administer(.unblockClient(id: try request.number(at: 2), isError ? .error : .timeout))
    }

    /// `CLIENT NO-EVICT` and `CLIENT NO-TOUCH`: connections are not evicted, so there is nothing to switch.
    static func clientSwitch(
        _ request: RESPRequest, _ client: inout ClientState
    ) throws(CommandError) -> CommandOutcome {
        guard request.isKeyword("ON", at: 2) || request.isKeyword("OFF", at: 2) else { throw .syntax }
        client.reply.writeOkay()
        return .replied
    }

    /// `CLIENT PAUSE milliseconds [WRITE | ALL]`: the clients of this node wait.
    static func clientPause(
        _ request: RESPRequest, _ client: inout ClientState
    ) throws(CommandError) -> CommandOutcome {
        guard let milliseconds = request.integer(at: 2) else {
            throw CommandError("ERR timeout is not an integer or out of range")
        }
        guard milliseconds >= 0 else { throw CommandError("ERR timeout is negative") }
        let isForWrites = request.count == 4 && request.isKeyword("WRITE", at: 3)
        guard isForWrites || request.count == 3 || request.count == 4 && request.isKeyword("ALL", at: 3)
        else {
            throw CommandError("ERR CLIENT PAUSE mode must be WRITE or ALL")
        }
        client.facilities.pause.begin(
            until: client.now + .milliseconds(milliseconds), isForWrites: isForWrites, at: client.now)
        client.reply.writeOkay()
        return .replied
    }

    static func clientUnpause(_ request: RESPRequest, _ client: inout ClientState) -> CommandOutcome {
        client.facilities.pause.end()
        return .administer(.resumeClients)
    }

    /// `CLIENT REPLY ON | OFF | SKIP`: a client that does not want replies is not told of failures either.
    static func clientReply(
        _ request: RESPRequest, _ client: inout ClientState
    ) throws(CommandError) -> CommandOutcome {
        if request.isKeyword("ON", at: 2) {
            client.mutedCommandCount = 0
            client.reply.unmute()
            client.reply.writeOkay()
        } else if request.isKeyword("OFF", at: 2) {
            client.mutedCommandCount = .max
        } else if request.isKeyword("SKIP", at: 2) {
            client.mutedCommandCount = max(1, client.mutedCommandCount)
        } else {
            throw .syntax
        }
        return .replied
    }
}

extension ClientSelection {
    /// Takes one condition of `CLIENT KILL` and its value.
    fileprivate mutating func narrow(
        _ request: RESPRequest, at index: Int, _ client: ClientState
    ) throws(CommandError) {
        let value = request.text(at: index + 1)
        if request.isKeyword("ID", at: index) {
            guard let id = request.integer(at: index + 1), id > 0 else {
                throw CommandError("ERR client-id should be greater than 0")
            }
            ids = [id]
        } else if request.isKeyword("TYPE", at: index) {
            kind = try Kind(request, at: index + 1)
        } else if request.isKeyword("USER", at: index) {
            let users = client.facilities.users?.all ?? [.everybody]
            guard users.contains(where: { $0.name == value }) else {
                throw CommandError("ERR No such user '\(value)'")
            }
            user = value
        } else if request.isKeyword("ADDR", at: index) {
            remoteAddress = value
        } else if request.isKeyword("LADDR", at: index) {
            localAddress = value
        } else if request.isKeyword("MAXAGE", at: index) {
            guard let seconds = request.integer(at: index + 1), seconds > 0 else {
                throw CommandError("ERR maxage should be greater than 0")
            }
            openedBy = client.now - .seconds(seconds)
        } else if request.isKeyword("SKIPME", at: index) {
            guard request.isKeyword("YES", at: index + 1) || request.isKeyword("NO", at: index + 1) else {
                throw .syntax
            }
            excludedID = request.isKeyword("YES", at: index + 1) ? client.connection.id : nil
        } else {
            throw .syntax
        }
    }
}

extension ClientState {
    private var flags: String {
        let flags = (subscriptions.isEmpty ? "" : "P") + (tracking.mode == nil ? "" : "t")
        return flags.isEmpty ? "N" : flags
    }

    /// The connection in one line, as `CLIENT LIST` has it; buffers that only Redis has are given as empty.
    func description(at now: WallTime, inputByteCount: Int, outputByteCount: Int = 0) -> String {
        let table = CommandTable.of(configuration.dialect)
        let age = now.elapsed(since: connection.openedAt).components.seconds
        let idleTime = now.elapsed(since: self.now).components.seconds
        return """
            id=\(connection.id) addr=\(connection.remoteAddress) laddr=\(connection.localAddress) \
            fd=-1 name=\(String(decoding: name, as: UTF8.self)) age=\(age) idle=\(idleTime) \
            flags=\(flags) db=\(keySpace.number) \
            sub=\(subscriptions.topics(of: .channel).count) psub=\(subscriptions.topics(of: .pattern).count) \
            ssub=\(subscriptions.shardChannelCount) \
            multi=\(transaction.isQueueing ? transaction.queue.count : -1) qbuf=\(inputByteCount) qbuf-free=0 \
            argv-mem=0 multi-mem=\(transaction.queuedByteCount) rbs=0 rbp=0 obl=0 oll=0 omem=\(outputByteCount) \
            tot-mem=\(inputByteCount + transaction.queuedByteCount + outputByteCount) events=r \
            cmd=\(table.name(at: latestCommand) ?? "NULL") user=\(user?.name ?? "(none)") \
            redir=\(tracking.toldConnection) resp=\(reply.version.rawValue) lib-name=\(String(decoding: libraryName, as: UTF8.self)) \
            lib-ver=\(String(decoding: libraryVersion, as: UTF8.self))

            """
    }
}

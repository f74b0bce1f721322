private import GridCollections
private import GridDeterminism
private import GridIdentity
private import GridReplication

// The commands of memcached in words; see `MetaCommands.swift` for those of two letters.
extension CommandTable {
    /// The commands of the memcached protocol.
    package static let memcached = CommandTable([
        .init("get", arity: -2, .readsOnly, keys: .all, getItems),
        .init("gets", arity: -2, .readsOnly, keys: .all, getItems),
        .init("gat", arity: -3, .writes, [], getAndTouchItems),
        .init("gats", arity: -3, .writes, [], getAndTouchItems),
        .init("set", arity: -6, .writes, keys: .one, storeItem),
        .init("add", arity: -6, .writes, keys: .one, storeItem),
        .init("replace", arity: -6, .writes, keys: .one, storeItem),
        .init("append", arity: -6, .writes, keys: .one, extendItem),
        .init("prepend", arity: -6, .writes, keys: .one, extendItem),
        .init("cas", arity: -7, .writes, keys: .one, compareAndStoreItem),
        .init("delete", arity: -2, .writes, keys: .one, deleteItem),
        .init("incr", arity: -3, .writes, keys: .one, addToItem),
        .init("decr", arity: -3, .writes, keys: .one, addToItem),
        .init("touch", arity: -3, .writes, keys: .one, touchItem),
        .init("flush_all", arity: -1, .writes, [], deleteItems),
        .init("version", arity: 1, [], [], tellVersion),
        .init("verbosity", arity: -2, [], [], acceptVerbosity),
        .init("stats", arity: -1, [], [], tellStatistics),
        .init("quit", arity: -1, [], [], endConnection),
        .init("mg", arity: -2, .readsOnly, keys: .one, metaGet),
        .init("ms", arity: -4, .writes, keys: .one, metaSet),
        .init("md", arity: -2, .writes, keys: .one, metaDelete),
        .init("ma", arity: -2, .writes, keys: .one, metaArithmetic),
        .init("me", arity: -2, .readsOnly, keys: .one, metaDebug),
        .init("mn", arity: 1, [], [], metaNothing),
    ])

    private static let badFormat = CommandError("CLIENT_ERROR bad command line format")

    /// Reads whether the client wants no reply, which the word at `index` says.
    private static func heed(_ request: RESPRequest, at index: Int, _ client: inout ClientState) {
        client.isSilent = request.count > index && request.isKeyword("NOREPLY", at: index)
    }

    private static func number(_ request: RESPRequest, at index: Int) throws(CommandError) -> Int64 {
        guard let number = request.integer(at: index) else { throw badFormat }
        return number
    }

    /// Reads `key flags exptime bytes … data`.
    private static func item(_ request: RESPRequest) throws(CommandError) -> MemcachedItem {
        guard let flags = UInt32(exactly: try number(request, at: 2)) else { throw badFormat }
        guard request.integer(at: 4) ?? -1 >= 0 else { throw CommandError("CLIENT_ERROR bad data chunk") }
        return MemcachedItem(flags: flags, data: request.bytes(at: request.count - 1))
    }

    // MARK: Reading

    private static func getItems(_ request: RESPRequest, _ client: inout ClientState) -> CommandOutcome {
        let keys = request.bytes(from: 1)
        let tellsVersion = request.isKeyword("GETS", at: 0)
        return .proceed(keys.map { client.read($0) }) { answers, client throws(CommandError) in
            let maximum = client.configuration.maximumReplyByteCount
            if let error = CombinedReply.values.excess(of: answers, over: maximum) { throw error }
            for (key, answer) in zip(keys, answers) {
                if let entry = answer.entry { client.write(entry, under: key, tellsVersion: tellsVersion) }
            }
            client.writeLine("END")
            return .replied
        }
    }

    private static func getAndTouchItems(
        _ request: RESPRequest, _ client: inout ClientState
    ) throws(CommandError) -> CommandOutcome {
        let expiry = client.expiry(afterSeconds: try number(request, at: 1))
        let keys = request.bytes(from: 2)
        let tellsVersion = request.isKeyword("GATS", at: 0)
        let updates = keys.map { key in
            client.change(
                EntryUpdate(
                    key: key, condition: .ifPresent, value: .keep, expiry: expiry, reportsPrevious: true))
        }
        return .proceed(updates) { answers, client in
            for (key, answer) in zip(keys, answers) {
                guard var entry = answer.update.previous, let version = answer.update.version else {
                    continue
                }
                entry.version = version
                client.write(entry, under: key, tellsVersion: tellsVersion)
            }
            client.writeLine("END")
            return .replied
        }
    }

    // MARK: Storing

    /// `set`, `add` and `replace`: `key flags exptime bytes [noreply]`.
    private static func storeItem(
        _ request: RESPRequest, _ client: inout ClientState
    ) throws(CommandError) -> CommandOutcome {
        if request.count > 6 { heed(request, at: 5, &client) }
        let condition: EntryUpdate.Condition =
            request.isKeyword("SET", at: 0)
            ? .always : request.isKeyword("ADD", at: 0) ? .ifAbsent : .ifPresent
        let update = EntryUpdate(
            key: request.bytes(at: 1), condition: condition, value: .store(try item(request).value),
            expiry: client.expiry(afterSeconds: try number(request, at: 3)))
        return .proceed([client.change(update)]) { answers, client in
            client.writeLine(answers[0].update.isApplied ? "STORED" : "NOT_STORED")
            return .replied
        }
    }

    /// `append` and `prepend`, which keep the flags and the expiry that are there.
    private static func extendItem(
        _ request: RESPRequest, _ client: inout ClientState
    ) throws(CommandError) -> CommandOutcome {
        if request.count > 6 { heed(request, at: 5, &client) }
        let data = try item(request).data
        let isAtEnd = request.isKeyword("APPEND", at: 0)
        return MemcachedEdit(key: request.bytes(at: 1)) { entry, client in
            guard var item = entry?.item else {
                client.writeLine("NOT_STORED")
                return .none
            }
            item.data = isAtEnd ? item.data + data : data + item.data
            return .change(.store(item.value), expiry: .keep) { _, client in client.writeLine("STORED") }
        }.begin(client)
    }

    /// `cas key flags exptime bytes unique [noreply]`.
    private static func compareAndStoreItem(
        _ request: RESPRequest, _ client: inout ClientState
    ) throws(CommandError) -> CommandOutcome {
        if request.count > 7 { heed(request, at: 6, &client) }
        let value = try item(request).value
        let expiry = client.expiry(afterSeconds: try number(request, at: 3))
        guard let unique = UInt64(request.text(at: 5)) else { throw badFormat }
        return MemcachedEdit(key: request.bytes(at: 1)) { entry, client in
            guard entry?.casUnique == unique else {
                client.writeLine(entry == nil ? "NOT_FOUND" : "EXISTS")
                return .none
            }
            return .change(.store(value), expiry: expiry) { _, client in client.writeLine("STORED") }
        }.begin(client)
    }

    // MARK: Changing

    /// `delete key [0] [noreply]`.
    private static func deleteItem(
        _ request: RESPRequest, _ client: inout ClientState
    ) throws(CommandError) -> CommandOutcome {
        heed(request, at: max(2, request.count - 1), &client)
        guard request.count == 2 || client.isSilent || request.integer(at: 2) == 0 else {
            throw CommandError("CLIENT_ERROR bad command line format.  Usage: delete <key> [noreply]")
        }
        let update = EntryUpdate(key: request.bytes(at: 1), condition: .ifPresent, value: .delete)
        return .proceed([client.change(update)]) { answers, client in
            client.writeLine(answers[0].update.isApplied ? "DELETED" : "NOT_FOUND")
            return .replied
        }
    }

    /// `incr` and `decr`: `key amount [noreply]`.
    private static func addToItem(
        _ request: RESPRequest, _ client: inout ClientState
    ) throws(CommandError) -> CommandOutcome {
        heed(request, at: 3, &client)
        guard let amount = UInt64(request.text(at: 2)) else {
            throw CommandError("CLIENT_ERROR invalid numeric delta argument")
        }
        let isIncrement = request.isKeyword("INCR", at: 0)
        return MemcachedEdit(key: request.bytes(at: 1)) { entry, client throws(CommandError) in
            guard let item = entry?.item else {
                client.writeLine("NOT_FOUND")
                return .none
            }
            let sum = try item.adding(amount, isIncrement: isIncrement)
            return .change(.store(sum.value), expiry: .keep) { _, client in
                client.writeLine(String(decoding: sum.data, as: UTF8.self))
            }
        }.begin(client)
    }

    /// `touch key exptime [noreply]`.
    private static func touchItem(
        _ request: RESPRequest, _ client: inout ClientState
    ) throws(CommandError) -> CommandOutcome {
        heed(request, at: 3, &client)
        let update = EntryUpdate(
            key: request.bytes(at: 1), condition: .ifPresent, value: .keep,
            expiry: client.expiry(afterSeconds: try number(request, at: 2)))
        return .proceed([client.change(update)]) { answers, client in
            client.writeLine(answers[0].update.isApplied ? "TOUCHED" : "NOT_FOUND")
            return .replied
        }
    }

    /// `flush_all [0] [noreply]`.
    private static func deleteItems(
        _ request: RESPRequest, _ client: inout ClientState
    ) throws(CommandError) -> CommandOutcome {
        heed(request, at: request.count - 1, &client)
        guard request.count == 1 || client.isSilent && request.count == 2 || request.integer(at: 1) == 0
        else {
            throw CommandError("CLIENT_ERROR delayed flush is not supported")
        }
        return .administer(.removeAllEntries)
    }

    // MARK: The connection

    private static func tellVersion(_ request: RESPRequest, _ client: inout ClientState) -> CommandOutcome {
        client.writeLine("VERSION \(programVersion)")
        return .replied
    }

    private static func acceptVerbosity(_ request: RESPRequest, _ client: inout ClientState) -> CommandOutcome
    {
        heed(request, at: request.count - 1, &client)
        client.writeLine("OK")
        return .replied
    }

    /// `stats`; there are no kinds of statistics.
    private static func tellStatistics(_ request: RESPRequest, _ client: inout ClientState) -> CommandOutcome
    {
        guard request.count > 1 else { return .administer(.listStatistics) }
        client.writeLine("END")
        return .replied
    }

    private static func endConnection(_ request: RESPRequest, _ client: inout ClientState) -> CommandOutcome {
        .close
    }
}

extension MemcachedItem {
    /// The item with another number, which wraps around at the top and stops at 0.
    func adding(_ amount: UInt64, isIncrement: Bool) throws(CommandError) -> MemcachedItem {
        guard let number = UInt64(String(decoding: data, as: UTF8.self)) else {
            throw CommandError("CLIENT_ERROR cannot increment or decrement non-numeric value")
        }
        let sum = isIncrement ? number &+ amount : number > amount ? number - amount : 0
        return MemcachedItem(flags: flags, data: Array("\(sum)".utf8))
    }
}

extension ClientState {
    fileprivate mutating func write(_ entry: FoundEntry, under key: [UInt8], tellsVersion: Bool) {
        let item = entry.item
        let version = tellsVersion ? " \(entry.casUnique)" : ""
        writeBlock(
            Array("VALUE ".utf8) + key + Array(" \(item.flags) \(item.data.count)\(version)".utf8), item.data)
    }
}

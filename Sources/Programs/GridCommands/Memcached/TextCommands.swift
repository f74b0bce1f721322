private import GridCollections
private import GridIdentity
private import GridReplication

// The classic text commands of memcached; see `MetaCommands.swift` for the meta commands.

extension CommandTable {
    /// The commands of the memcached protocol; those of the binary one are counted and paused under these names, too.
    package static let memcached = CommandTable(textCommands + metaCommands)
}

private let textCommands: [CommandSpecification] = [
    .init("get", arity: -2, .readsOnly, keys: .all, getItems),
    .init("gets", arity: -2, .readsOnly, keys: .all, getItems),
    .init("gat", arity: -3, .writes, [], getAndTouchItems),
    .init("gats", arity: -3, .writes, [], getAndTouchItems),
    .init("set", arity: -5, .writes, keys: .one, storeItem(.set)),
    .init("add", arity: -5, .writes, keys: .one, storeItem(.add)),
    .init("replace", arity: -5, .writes, keys: .one, storeItem(.replace)),
    .init("append", arity: -5, .writes, keys: .one, storeItem(.append)),
    .init("prepend", arity: -5, .writes, keys: .one, storeItem(.prepend)),
    .init("cas", arity: -6, .writes, keys: .one, storeItem(.set, compares: true)),
    .init("delete", arity: -2, .writes, keys: .one, deleteItem),
    .init("incr", arity: -3, .writes, keys: .one, addToItem),
    .init("decr", arity: -3, .writes, keys: .one, addToItem),
    .init("touch", arity: -3, .writes, keys: .one, touchItem),
    .init("flush_all", arity: -1, .writes, [], deleteItems),
    .init("version", arity: -1, [], [], tellVersion),
    .init("verbosity", arity: -2, [], [], acceptVerbosity),
    .init("stats", arity: -1, [], [], tellStatistics),
    .init("quit", arity: -1, [], [], endConnection),
]

private let badFormat = CommandError("CLIENT_ERROR bad command line format")

/// Suppresses the reply if the argument at `index` is `noreply`.
private func heed(_ request: RESPRequest, at index: Int, _ client: inout ClientState) {
    client.isSilent = request.count > index && request.isKeyword("NOREPLY", at: index)
}

private func number(_ request: RESPRequest, at index: Int) throws(CommandError) -> Int64 {
    guard let number = request.integer(at: index) else { throw badFormat }
    return number
}

/// The name under which the item of the first argument is kept.
private func name(_ request: RESPRequest, _ client: borrowing ClientState) -> [UInt8] {
    client.keySpace.name(of: request.bytes(at: 1))
}

/// Answers with the word for the outcome; `success` is that for a change that was made.
private func telling(_ success: String) -> ItemReply {
    { outcome, client in
        switch outcome {
        case .done: client.writeLine(success)
        case .notStored: client.writeLine("NOT_STORED")
        case .exists: client.writeLine("EXISTS")
        case .notFound: client.writeLine("NOT_FOUND")
        }
    }
}

// MARK: Reading

private func write(_ held: HeldItem, under key: [UInt8], tellsToken: Bool, to client: inout ClientState) {
    let (item, token) = (held.item, tellsToken ? " \(held.token)" : "")
    client.writeBlock(
        Array("VALUE ".utf8) + key + Array(" \(item.flags) \(item.data.count)\(token)".utf8), item.data)
}

private func getItems(_ request: RESPRequest, _ client: inout ClientState) -> CommandOutcome {
    let keys = request.bytes(from: 1)
    let tellsToken = request.isKeyword("GETS", at: 0)
    return .conclude(keys.map { client.read(client.keySpace.name(of: $0)) }) {
        answers, client throws(CommandError) in
        let maximum = client.configuration.maximumReplyByteCount
        if let error = CombinedReply.values.excess(of: answers, over: maximum) { throw error }
        for (key, answer) in zip(keys, answers) {
            guard let entry = answer.entry else { continue }
            write(HeldItem(entry, for: client), under: key, tellsToken: tellsToken, to: &client)
        }
        client.writeLine("END")
    }
}

private func getAndTouchItems(
    _ request: RESPRequest, _ client: inout ClientState
) throws(CommandError) -> CommandOutcome {
    let expiry = client.expiry(afterSeconds: try number(request, at: 1))
    let touches = request.bytes(from: 2).map { ItemTouch(key: client.keySpace.name(of: $0), expiry: expiry) }
    return begin(touches[...], tellsToken: request.isKeyword("GATS", at: 0), &client)
}

/// Touches items one after the other, and writes each.
private func begin(_ touches: ArraySlice<ItemTouch>, tellsToken: Bool, _ client: inout ClientState)
    -> CommandOutcome
{
    guard let touch = touches.first else {
        client.writeLine("END")
        return .replied
    }
    return touch.begin(client) { outcome, client in
        if let held = outcome.item {
            write(held, under: KeySpace.key(named: touch.key), tellsToken: tellsToken, to: &client)
        }
        return begin(touches.dropFirst(), tellsToken: tellsToken, &client)
    }
}

// MARK: Changing

/// `name key flags exptime bytes [token] [noreply]`, and the data.
private func storeItem(_ mode: ItemStorage.Mode, compares: Bool = false) -> CommandHandler {
    { request, client throws(CommandError) in
        let wordCount = compares ? 6 : 5
        if request.count > wordCount + 1 { heed(request, at: wordCount, &client) }
        guard let flags = UInt32(exactly: try number(request, at: 2)) else { throw badFormat }
        // Without a valid length no data was read.
        guard try number(request, at: 4) >= 0 else { throw CommandError("CLIENT_ERROR bad data chunk") }
        var storage = ItemStorage(
            key: name(request, client), mode: mode,
            item: MemcachedItem(flags: flags, data: request.bytes(at: request.count - 1)))
        if mode != .append, mode != .prepend {
            storage.expiry = client.expiry(afterSeconds: try number(request, at: 3))
        }
        if compares {
            guard let token = UInt64(request.text(at: 5)) else { throw badFormat }
            storage.token = token
        }
        return storage.begin(client, then: telling("STORED"))
    }
}

/// `delete key [0] [noreply]`.
private func deleteItem(
    _ request: RESPRequest, _ client: inout ClientState
) throws(CommandError) -> CommandOutcome {
    heed(request, at: max(2, request.count - 1), &client)
    guard request.count == 2 || client.isSilent || request.integer(at: 2) == 0 else {
        throw CommandError("CLIENT_ERROR bad command line format.  Usage: delete <key> [noreply]")
    }
    return ItemDeletion(key: name(request, client)).begin(client, then: telling("DELETED"))
}

/// `incr` and `decr`: `key amount [noreply]`.
private func addToItem(
    _ request: RESPRequest, _ client: inout ClientState
) throws(CommandError) -> CommandOutcome {
    heed(request, at: 3, &client)
    guard let amount = UInt64(request.text(at: 2)) else {
        throw CommandError("CLIENT_ERROR invalid numeric delta argument")
    }
    let arithmetic = ItemArithmetic(
        key: name(request, client), amount: amount, isIncrement: request.isKeyword("INCR", at: 0))
    return arithmetic.begin(client) { outcome, client in
        telling(String(decoding: outcome.item?.item.data ?? [], as: UTF8.self))(outcome, &client)
    }
}

/// `touch key exptime [noreply]`.
private func touchItem(
    _ request: RESPRequest, _ client: inout ClientState
) throws(CommandError) -> CommandOutcome {
    heed(request, at: 3, &client)
    let expiry = client.expiry(afterSeconds: try number(request, at: 2))
    return ItemTouch(key: name(request, client), expiry: expiry).begin(
        client, then: ending(with: telling("TOUCHED")))
}

/// `flush_all [exptime] [noreply]`.
private func deleteItems(
    _ request: RESPRequest, _ client: inout ClientState
) throws(CommandError) -> CommandOutcome {
    heed(request, at: request.count - 1, &client)
    guard let seconds = request.count > (client.isSilent ? 2 : 1) ? request.integer(at: 1) : 0 else {
        throw CommandError("CLIENT_ERROR invalid exptime argument")
    }
    return client.flush(afterSeconds: seconds)
}

// MARK: The connection

private func tellVersion(_ request: RESPRequest, _ client: inout ClientState) -> CommandOutcome {
    client.writeLine("VERSION \(advertisedMemcachedVersion)")
    return .replied
}

/// `verbosity level [noreply]`.
private func acceptVerbosity(
    _ request: RESPRequest, _ client: inout ClientState
) throws(CommandError) -> CommandOutcome {
    guard request.count <= 3 else { throw .wrongArgumentCount(of: "verbosity") }
    heed(request, at: request.count - 1, &client)
    client.writeLine("OK")
    return .replied
}

/// `stats`; with an argument, such as `stats slabs`, the reply is empty.
private func tellStatistics(_ request: RESPRequest, _ client: inout ClientState) -> CommandOutcome {
    guard request.count > 1 else { return .administer(.listStatistics) }
    client.writeLine("END")
    return .replied
}

private func endConnection(_ request: RESPRequest, _ client: inout ClientState) -> CommandOutcome { .close }
